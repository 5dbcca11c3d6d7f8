@echo off
rem Runs Ostraka from an unpacked archive. Needs Java 25 or newer.
setlocal
set "ROOT=%~dp0.."
set "JAVA=java"
if defined JAVA_HOME set "JAVA=%JAVA_HOME%\bin\java"
if defined OSTRAKA_JAVA_HOME set "JAVA=%OSTRAKA_JAVA_HOME%\bin\java"
if not defined OSTRAKA_JVM_OPTIONS set OSTRAKA_JVM_OPTIONS="@%ROOT%\conf\jvm.options"
if defined OSTRAKA_MEMORY set OSTRAKA_JVM_OPTIONS=%OSTRAKA_JVM_OPTIONS% -XX:MaxRAM=%OSTRAKA_MEMORY%
set "PROGRAM="
if /i "%~n0"=="mongod" set "PROGRAM=mongod"
if /i "%~n0"=="mongos" set "PROGRAM=mongos"
"%JAVA%" "@%ROOT%\conf\jvm-required.options" %OSTRAKA_JVM_OPTIONS% -cp "%ROOT%\lib\ostraka.jar" io.ostraka.server.cli.Main %PROGRAM% %*
exit /b %ERRORLEVEL%
