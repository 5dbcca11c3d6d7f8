@echo off
rem Runs Ostraka from an unpacked archive. Needs Java 25 or newer.
setlocal
set "ROOT=%~dp0.."
set "JAVA=java"
if defined JAVA_HOME set "JAVA=%JAVA_HOME%\bin\java"
if defined OSTRAKA_JAVA_HOME set "JAVA=%OSTRAKA_JAVA_HOME%\bin\java"
if not defined OSTRAKA_JVM_OPTIONS set OSTRAKA_JVM_OPTIONS="@%ROOT%\conf\jvm.options"
if not defined OSTRAKA_MEMORY goto run
set "AMOUNT=%OSTRAKA_MEMORY:~0,-1%"
set "UNIT=%OSTRAKA_MEMORY:~-1%"
rem Arithmetic has 32 bits, so a number of bytes loses its last three digits first.
set "KILO=%OSTRAKA_MEMORY:~0,-3%"
set /a "MEGABYTES=KILO/1048"
if /i "%UNIT%"=="k" set /a "MEGABYTES=AMOUNT/1024"
if /i "%UNIT%"=="m" set /a "MEGABYTES=AMOUNT"
if /i "%UNIT%"=="g" set /a "MEGABYTES=AMOUNT*1024"
if /i "%UNIT%"=="t" set /a "MEGABYTES=AMOUNT*1048576"
if %MEGABYTES% LSS 320 (
  echo ostraka: OSTRAKA_MEMORY must be a size such as 4g or 1500m. Use at least 1280m. 1>&2
  exit /b 1
)
rem Two fifths, up to the 31 GB that compressed pointers allow. An -Xmx in the JVM options overrides it.
set /a "HEAP=MEGABYTES*2/5"
if %HEAP% GTR 31744 set "HEAP=31744"
set OSTRAKA_JVM_OPTIONS=-Xmx%HEAP%m -Dostraka.memoryMegabytes=%MEGABYTES% %OSTRAKA_JVM_OPTIONS%
:run
set "CLASSES=%ROOT%\lib\ostraka.jar"
if "%~1"=="backup" set "CLASSES=%CLASSES%;%ROOT%\lib\backup\*"
if "%~1"=="restore" set "CLASSES=%CLASSES%;%ROOT%\lib\backup\*"
if "%~1"=="undo" set "CLASSES=%CLASSES%;%ROOT%\lib\backup\*"
set "PROGRAM="
if /i "%~n0"=="mongod" set "PROGRAM=mongod"
if /i "%~n0"=="mongos" set "PROGRAM=mongos"
"%JAVA%" "@%ROOT%\conf\jvm-required.options" %OSTRAKA_JVM_OPTIONS% -cp "%CLASSES%" io.ostraka.server.cli.Main %PROGRAM% %*
exit /b %ERRORLEVEL%
