Third-party software in Cairn
=============================

Cairn's own licence is in LICENSE. This file covers the libraries in lib/ and the files in proto/google and proto/grpc.
A Java runtime in runtime/ has its notices in runtime/legal.

The licence texts are in licenses/. Many jars carry further notices in their META-INF folder, including those for the
code that they bundle. Where a library offers a choice, Cairn takes Apache-2.0, EPL-2.0 or BSD, never the GPL or LGPL.
The source code of each library is available from its project.

The jars are unmodified, except that the Linux archive and the container image omit other platforms' native libraries.

Libraries
---------
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.groupId}:${library.artifactId}:${library.version}
  ${entry.getValue()?join(", ")}
<#if library.url??>
  ${library.url}
</#if>
</#list>

Notices that the jars do not carry
----------------------------------

Animal Sniffer annotations (MIT)
  Copyright (c) 2009 codehaus.org.

ASM (BSD-3-Clause)
  Copyright (c) 2000-2011 INRIA, France Telecom. All rights reserved.

gRPC (Apache-2.0)
  Copyright 2014 The gRPC Authors

jnr-x86asm (MIT)
  Copyright (C) 2010 Wayne Meissner
  Copyright (c) 2008-2009, Petr Kobalicek

Logback (EPL-2.0)
  Copyright (C) QOS.ch. All rights reserved.
  The source code is available under the EPL-2.0 at https://github.com/qos-ch/logback.

Prometheus instrumentation library for JVM applications (Apache-2.0)
  Copyright 2012-2015 The Prometheus Authors
  This product includes software developed at SoundCloud Ltd.

Protocol Buffers (BSD-3-Clause), also bundled by Ratis and the Prometheus library
  Copyright 2008 Google Inc. All rights reserved.

Public Suffix List (MPL-2.0), a data file in Apache HttpClient
  The jar has it in source form. It is also available under the MPL-2.0 at https://publicsuffix.org/list/.

RocksDB (Apache-2.0)
  Copyright (c) 2011-present, Facebook, Inc. All rights reserved.

Code inside native libraries
----------------------------

LevelDB (BSD-3-Clause), in RocksDB
  Copyright (c) 2011 The LevelDB Authors. All rights reserved.

Snappy (BSD-3-Clause), in RocksDB
  Copyright 2011, Google Inc. All rights reserved.

Zstandard (BSD-3-Clause), in RocksDB
  Copyright (c) Meta Platforms, Inc. and affiliates.

LZ4 and xxHash (BSD-2-Clause), in RocksDB and lz4-java
  Copyright (c) 2011-2020, Yann Collet.

bzip2 (bzip2 licence), in RocksDB
  Copyright (c) 1996-2010 Julian R Seward

zlib (Zlib), in RocksDB
  Copyright (c) Jean-loup Gailly and Mark Adler

libffi (MIT), in JNA and jffi
  Copyright (c) Anthony Green, Red Hat, Inc. and others.
