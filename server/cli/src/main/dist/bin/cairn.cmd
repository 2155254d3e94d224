@echo off
rem Runs Cairn on Windows, for development. The script "cairn" beside this one explains the flags, and the variables
rem JAVA_HOME, CAIRN_HEAP, CAIRN_JAVA_OPTS and CAIRN_LOG.
setlocal DisableDelayedExpansion

for %%f in ("%~dp0..") do set "_cairn_home=%%~ff"
set "_cairn_jar=%_cairn_home%\lib\cairn.jar"
if not exist "%_cairn_jar%" goto no_jar

for %%f in (java.exe) do set "_cairn_java=%%~$PATH:f"
if defined JAVA_HOME set "_cairn_java=%JAVA_HOME%\bin\java.exe"
if not exist "%_cairn_java%" goto no_java

findstr /b /r "JAVA_VERSION=.1 JAVA_VERSION=.2[0-4]" "%_cairn_java%\..\..\release" >nul 2>&1 && goto old_java

set "_cairn_heap=-Xmx256m"
set "_cairn_gc=-XX:+UseSerialGC"
set "_cairn_jit=-XX:TieredStopAtLevel=1"
set "_cairn_limit="
set "_cairn_oom="
set "_cairn_node="
for %%c in (import export backup restore migrate bench start) do if "%~1"=="%%c" (
  set "_cairn_heap=-Xmx1g"
  set "_cairn_jit="
  if not "%%c"=="bench" set "_cairn_oom=-XX:+ExitOnOutOfMemoryError"
)
for %%c in (bench start) do if "%~1"=="%%c" set "_cairn_gc=-XX:+UseParallelGC"
if "%~1"=="start" (
  set "_cairn_heap="
  set "_cairn_limit=-XX:ErgoHeapSizeLimit=1g"
  set "_cairn_node=-XX:MetaspaceSize=128m -XX:CompileThresholdScaling=4"
  if defined _CAIRN_DEFAULTS for /f "tokens=1,2" %%a in ("%_CAIRN_DEFAULTS%") do set "_cairn_heap=%%a" & set "_cairn_jit=%%b"
)

rem A default is left out if the user has made a choice of their own.
if not defined CAIRN_JAVA_OPTS if not defined JAVA_TOOL_OPTIONS if not defined JDK_JAVA_OPTIONS if not defined _JAVA_OPTIONS goto run
call :user_has "UseSerialGC UseParallelGC UseG1GC UseZGC UseShenandoahGC UseEpsilonGC" && set "_cairn_gc="
call :user_has "Xms Xmx Xmn MaxHeapSize MinHeapSize InitialHeapSize NewSize MaxRAM RAMPercentage" && set "_cairn_heap="
call :user_has "ErgoHeapSizeLimit MaxRAMPercentage" && set "_cairn_limit="
call :user_has "TieredStopAtLevel" && set "_cairn_jit="
call :user_has "ExitOnOutOfMemoryError" && set "_cairn_oom="
call :user_has "MetaspaceSize CompileThresholdScaling" && set "_cairn_node="

:run
if "%~1"=="start" if defined CAIRN_HEAP set "_cairn_heap=-Xmx%CAIRN_HEAP%"
set "_cairn_profile=%_cairn_heap% %_cairn_limit% %_cairn_gc% %_cairn_jit% %_cairn_oom% %_cairn_node%"

rem Chronicle makes a folder in project.build.directory, unless that is a file.
"%_cairn_java%" "@%_cairn_home%\lib\windows.flags" %_cairn_profile% "-Dproject.build.directory=%_cairn_jar%" "-Djava.library.path=%_cairn_home%\lib\native" "-Dcairn.home=%_cairn_home%" %CAIRN_JAVA_OPTS% -cp "%_cairn_jar%" io.cairn.cli.Main %*
exit /b %ERRORLEVEL%

:user_has
set | findstr /b /i "CAIRN_JAVA_OPTS= JAVA_TOOL_OPTIONS= JDK_JAVA_OPTIONS= _JAVA_OPTIONS=" | findstr /l %1 >nul
exit /b %ERRORLEVEL%

:old_java
echo cairn: Cairn needs Java 25 or later, but "%_cairn_java%" is older; install a newer one or set JAVA_HOME. 1>&2
exit /b 1

:no_jar
echo cairn: "%_cairn_jar%" is missing; unpack the distribution again, whole. 1>&2
exit /b 1

:no_java
echo cairn: no Java found; install Java 25 or later, and set JAVA_HOME to where it is. 1>&2
exit /b 1
