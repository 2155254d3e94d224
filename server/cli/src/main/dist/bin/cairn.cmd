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

set "_cairn_heap="
if defined CAIRN_HEAP set "_cairn_heap=-Xmx%CAIRN_HEAP%"
set "_cairn_profile=-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
for %%c in (import export backup restore migrate) do if "%~1"=="%%c" set "_cairn_profile=-Xmx1g -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError"
if "%~1"=="bench" set "_cairn_profile=-Xmx1g -XX:+UseParallelGC"
if "%~1"=="start" set "_cairn_profile=-Xms64m -XX:MetaspaceSize=128m -XX:CompileThresholdScaling=4 %_cairn_heap% -XX:ErgoHeapSizeLimit=1g -XX:+UseParallelGC -XX:+ExitOnOutOfMemoryError"

rem Chronicle makes a folder in project.build.directory, unless that is a file.
"%_cairn_java%" "@%_cairn_home%\lib\windows.flags" %_cairn_profile% "-Dproject.build.directory=%_cairn_jar%" "-Djava.library.path=%_cairn_home%\lib\native" "-Dcairn.home=%_cairn_home%" %CAIRN_JAVA_OPTS% -cp "%_cairn_jar%" io.cairn.cli.Main %*
exit /b %ERRORLEVEL%

:no_jar
echo cairn: "%_cairn_jar%" is missing; unpack the distribution again, whole. 1>&2
exit /b 1

:no_java
echo cairn: no Java found; install Java 25 or later, and set JAVA_HOME to where it is. 1>&2
exit /b 1
