package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.EXCEEDED_MEMORY_LIMIT;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;
import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Sandbox;
import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import io.ostraka.query.accumulator.ReduceAccumulator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonJavaScript;
import org.bson.BsonJavaScriptWithScope;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the containment of scripts. The spec files in {@code script} have their results. */
class QuickJsSandboxTest {
    private final Ids ids = new Ids(Clock.SYSTEM, new SplittableRandom(1));
    private final MemoryPool pool = new MemoryPool(32 << 20);
    private final MemoryAccount account = new MemoryAccount(pool, Ceiling.CLIENT);
    private final Operation operation = operation(Deadline.never(Clock.SYSTEM));
    private final Sandbox sandbox = sandbox(operation);

    @AfterEach
    void close() {
        account.close();
    }

    private Operation operation(Deadline deadline) {
        return account.call(() -> Operation.ofProcess("find", "test", deadline));
    }

    private Sandbox sandbox(Operation owner) {
        return new QuickJsSandbox(owner, () -> {}, ids, "8.0.0");
    }

    private static BsonValue run(Sandbox sandbox, String source) {
        return sandbox.call(new Script(source), List.of());
    }

    private static CommandException failure(Sandbox sandbox, String source) {
        return catchThrowableOfType(CommandException.class, () -> run(sandbox, source));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "while (true) {}",
                "while (true) { try { while (true) {} } catch (e) {} finally { continue; } }",
                "/(a+)+$/.test('a'.repeat(60) + 'b')",
                "Array.prototype.indexOf.call({length: 2 ** 53 - 1}, 1)",
                "while (true) 7n ** 300000n",
                "sleep(1e9)",
                "({get a() { while (true) {} }})",
                "new Array(2 ** 32 - 1)",
                "throw Object.assign(new Error(), {toString() { while (true) {} }})",
                "function() { while (true) {} }()"
            })
    void theDeadlineEndsAnyScript(String source) {
        var _ = run(sandbox, "1");

        Sandbox hurried = sandbox(operation(Deadline.in(Clock.SYSTEM, 30)));

        assertThat(failure(hurried, source).code()).isEqualTo(MAX_TIME_MS_EXPIRED);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void anEmbeddedDocumentKeepsATypeThatJavaScriptLacks() {
        BsonDocument document = BsonDocument.parse("{x: {y: {$symbol: 's'}}, n: 1}");

        assertThat(sandbox.call(new Script("function(d) { return [d]; }"), List.of(document)))
                .isEqualTo(new BsonArray(List.of(document)));
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " => ", quoteCharacter = '`', textBlock = """
                    [d.wide + d.narrow, d.wide.length, d.narrow === 'é', d[''], d.__proto__] => ['€😀é', 3.0, true, '', 1.0]
                    [d.date.getTime(), d.long + 1, d.id.str.length, 1 / d.zero] => [-5.0, 8.0, 24.0, {$numberDouble: '-Infinity'}]
                    ['a'.repeat(600).concat('bc').slice(1).slice(-2), ('€'.repeat(600) + 'b').slice(600)] => ['bc', 'b']
                    [Object.bsonsize([1]), bsonBinaryEqual([1], [1]), bsonBinaryEqual(1, 2)] => [16.0, true, false]
                    ['\\ud800a\\udc00'] => ['�a�']
                    [1, , undefined, -0, 2 ** 31, NaN] => [1.0, {$undefined: true}, -0.0, 2147483648.0, {$numberDouble: 'NaN'}]
                    [new Proxy([1], {}), new Proxy({a: 1}, {}), new Map(), new Date(NaN)] => [[1.0], {a: 1.0}, {}, {$date: 0}]
                    [{get a() { return Object.bsonsize({get b() { return hex_md5('').length; }}); }}] => [{a: 16.0}]
                    """)
    void convertsValuesInBothDirections(String expression, String expected) {
        BsonDocument argument = BsonDocument.parse("{wide: '€😀', narrow: 'é', '': '', __proto__: 1, date: {$date: -5},"
                + " long: {$numberLong: '7'}, id: {$oid: '0123456789abcdef01234567'}, zero: -0.0}");

        assertThat(sandbox.call(new Script("function(d) { return " + expression + "; }"), List.of(argument)))
                .isEqualTo(BsonArray.parse(expected));
    }

    @Test
    void unsignedIntegersAreNeverNegative() {
        String wrong = "[0, 1, 8, 31, 32, 33, 63, 64, 65, 128].flatMap(bits =>"
                + " [-1n, 5n, 2n ** 31n, -(2n ** 31n), 2n ** 63n, -(2n ** 63n), 3n ** 90n, -(3n ** 90n)]"
                + ".filter(n => BigInt.asUintN(bits, n) !== (n & (1n << BigInt(bits)) - 1n)).map(n => bits + ':' + n))";

        assertThat(run(sandbox, wrong).asArray()).isEmpty();
        assertThat(run(sandbox, "[NumberLong(-1).top, NumberLong(2 ** 31).bottom]"))
                .isEqualTo(BsonArray.parse("[4294967295.0, 2147483648.0]"));
    }

    @Test
    void readsLongConcatenationsAndSubstrings() {
        assertThat(run(sandbox, "var s = 'a'.repeat(9000) + '€'.repeat(9000); [s, s.slice(5, -5)]"))
                .isEqualTo(new BsonArray(List.of(
                        new BsonString("a".repeat(9_000) + "€".repeat(9_000)),
                        new BsonString("a".repeat(8_995) + "€".repeat(8_995)))));
    }

    @Test
    void emitCopiesItsArgumentsAtOnceAndItsErrorsCanBeCaught() {
        Script map = new Script("var o = {n: 1}; emit(undefined, o); o.n++; emit(this, o);"
                + " try { emit(1, {get a() { throw 'thrown'; }}); } catch (e) { emit(2, e); }");

        assertThat(sandbox.map(map, RawDocument.of(BsonDocument.parse("{i: 1}"))))
                .isEqualTo(
                        BsonArray.parse("[{k: null, v: {n: 1.0}}, {k: {i: 1}, v: {n: 2.0}}, {k: 2.0, v: 'thrown'}]"));
    }

    @Test
    void aFilterNeverSeesThePreviousDocument() {
        RawDocument first = RawDocument.of(BsonDocument.parse("{a: 1}"));
        RawDocument second = RawDocument.of(BsonDocument.parse("{a: 2}"));
        Script sealing = new Script("Object.seal(globalThis); return obj.a == 2");
        Script freezing = new Script("Object.freeze(globalThis); return obj.a == 2");

        assertThat(sandbox.test(sealing, first)).isFalse();
        assertThat(sandbox.test(sealing, second)).isTrue();
        assertThat(sandbox.test(freezing, first)).isFalse();
        assertThatThrownBy(() -> sandbox.test(freezing, second)).hasMessageContaining("read-only");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Object.bsonsize(this) == 58", "Object.bsonsize(this.d) == 12"})
    void aFilterMeasuresADocumentWithItsStoredTypes(String filter) {
        RawDocument document = RawDocument.of(BsonDocument.parse("{_id: 1, b: [1, 2, 3], d: {a: 1}}"));

        assertThat(sandbox.test(new Script(filter), document)).isTrue();
    }

    @Test
    void aNumberHasNoBsonSize() {
        assertThat(failure(sandbox, "Object.bsonsize(1)").code()).isEqualTo(BAD_VALUE);
    }

    @Test
    void aSmallValueCannotExpandWithoutBound() {
        String shared = "var a = ['x'.repeat(1 << 16)]; for (var i = 0; i < 40; i++) a = [a, a];";

        assertThat(failure(sandbox, shared + " a").code()).isEqualTo(BSON_OBJECT_TOO_LARGE);
        assertThat(account.call(() -> failure(sandbox, shared + " a")).code()).isEqualTo(EXCEEDED_MEMORY_LIMIT);
        assertThatThrownBy(
                        () -> sandbox.map(new Script(shared + " try { emit(1, a); } catch (e) {}"), RawDocument.EMPTY))
                .hasMessageContaining("exceed 32 MB");
    }

    @Test
    void theArgumentsOfNestedGlobalFunctionsAreLimitedTogether() {
        String megabyte = "var a = new Array(16).fill('x'.repeat(1 << 16));";
        String nested = megabyte + " var b = new Array(8).fill(a);"
                + " function f(n) { return n && Object.bsonsize({b, get c() { return f(n - 1); }}); }";

        assertThat(failure(sandbox, nested + " f(9)").code()).isEqualTo(BSON_OBJECT_TOO_LARGE);
        assertThat(run(sandbox, megabyte + " for (var i = 0; i < 70; i++) Object.bsonsize({a}); i"))
                .isEqualTo(new BsonDouble(70));
    }

    @Test
    void theScopeOfStoredCodeCountsEachTimeItIsReturned() {
        BsonDocument scope = new BsonDocument("text", new BsonString("x".repeat(1 << 20)));
        BsonDocument document = new BsonDocument("code", new BsonJavaScriptWithScope("1", scope));

        assertThatThrownBy(() ->
                        sandbox.map(new Script("for (var i = 0; i < 40; i++) emit(i, this)"), RawDocument.of(document)))
                .hasMessageContaining("exceed 32 MB");
    }

    @Test
    void aTextIsChargedByItsEncodedSize() {
        var _ = account.call(() -> run(sandbox, "'x'.repeat(1 << 19)"));
        long narrow = account.held(MemoryUse.DOCUMENTS);
        var _ = account.call(() -> run(sandbox, "'€'.repeat(1 << 19)"));

        assertThat(account.held(MemoryUse.DOCUMENTS)).isGreaterThan(2 * narrow);
    }

    @Test
    void referenceCyclesAreFreedAndGlobalsStay() {
        Script cyclic = new Script("function(d) { function f(n) { return n ? f(n - 1) : d.text; } f(1);"
                + " return globalThis.calls = (globalThis.calls ?? 0) + 1; }");
        List<BsonValue> arguments = List.of(new BsonDocument("text", new BsonString("x".repeat(500_000))));

        // The arguments total 20 MB, and the limit is 8 MB.
        for (int call = 1; call <= 40; call++) {
            assertThat(sandbox.call(cyclic, arguments)).isEqualTo(new BsonDouble(call));
        }
        assertThat(run(sandbox, "for (var i = 0; i < 40; i++) { let a = [new ArrayBuffer(500000)]; a.push(a); } i"))
                .isEqualTo(new BsonDouble(40));
    }

    @Test
    void aKillEndsAScript() {
        operation.kill(INTERRUPTED.because("killed"));

        assertThat(failure(sandbox, "while (true) {}").code()).isEqualTo(INTERRUPTED);
    }

    @Test
    @Timeout(60)
    void spinningScriptsOnVirtualThreadsTakeTurns() throws InterruptedException {
        int count = 2 * Runtime.getRuntime().availableProcessors() + 1;
        Operation[] spinning = new Operation[count];
        CountDownLatch compiled = new CountDownLatch(count);
        List<CompletableFuture<CommandException>> failures = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            spinning[i] = Operation.ofProcess("find", "test", Deadline.never(Clock.SYSTEM));
            Sandbox own = sandbox(spinning[i]);
            failures.add(CompletableFuture.supplyAsync(
                    () -> {
                        own.compile(new Script("while (true) {}"));
                        compiled.countDown();
                        return failure(own, "while (true) {}");
                    },
                    Thread::startVirtualThread));
        }

        // More scripts than carriers start, and another virtual thread still runs.
        compiled.await();
        CompletableFuture.runAsync(
                        () -> Stream.of(spinning).forEach(each -> each.kill(INTERRUPTED.because("killed"))),
                        Thread::startVirtualThread)
                .join();

        assertThat(failures).map(each -> each.join().code()).containsOnly(INTERRUPTED);
    }

    @Test
    void theArgumentOfAGlobalFunctionIsCharged() {
        var _ = account.call(() -> run(sandbox, "hex_md5('x'.repeat(1 << 19))"));

        assertThat(account.held(MemoryUse.DOCUMENTS)).isGreaterThan(1 << 20);
    }

    @Test
    void aLongScriptIsNotCompiledOncePerStatement() {
        String statements = IntStream.range(0, 40)
                .mapToObj(i -> "var v" + i + " = " + i + ";\n")
                .collect(Collectors.joining("", "", "return v1"));
        // Stored code is compiled when it is called, so its caller can count the compilations.
        Script counter = new Script("function(code) { var count = 0, compile = Function;"
                + " Function = function(body) { count++; return compile(body); }; return [code(), count]; }");

        assertThat(sandbox.call(counter, List.of(new BsonJavaScript(statements))))
                .isEqualTo(BsonArray.parse("[1.0, 2.0]"));
    }

    @Test
    @Tag("long")
    void aLargeReducedValueIsNotReducedAgainForEachValue() {
        // The text makes each result larger than a batch.
        Script reduce = new Script("function(key, values) { globalThis.calls = (globalThis.calls ?? 0) + 1;"
                + " return {calls, text: 'x'.repeat(4.2e6)}; }");
        ReduceAccumulator accumulator = new ReduceAccumulator(reduce);
        Operation roomy = Operation.ofProcess("mapReduce", "test", Deadline.never(Clock.SYSTEM));

        BsonValue result;
        try (var _ = Scripts.enabled((owner, _) -> sandbox(owner)).open(roomy, () -> {})) {
            for (int length : List.of(5 << 20, 1, 1, 1)) {
                accumulator.add(
                        new BsonDocument("k", new BsonDouble(1)).append("v", new BsonString("x".repeat(length))));
            }
            result = accumulator.result();
        }

        assertThat(result.asDocument().get("calls")).isEqualTo(new BsonDouble(2));
    }

    @Test
    void aCallWithoutADeadlineEndsAfterAMinute() {
        Clock racing = new ManualClock() {
            @Override
            public long nanos() {
                pause(100_000_000);
                return super.nanos();
            }
        };

        assertThat(failure(sandbox(operation(Deadline.never(racing))), "while (true) {}"))
                .hasMessageContaining("60 seconds");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(function f() { return f() + 1; })()",
                "(function f() { try { f(); } catch (e) { f(); } })()",
                "Object.bsonsize({get a() { return Object.bsonsize(this); }})",
                "JSON.parse('['.repeat(200000))",
                "eval('('.repeat(200000))"
            })
    void endlessRecursionFailsAndTheNextScriptRuns(String source) {
        assertThat(failure(sandbox, source))
                .hasMessageContaining("too much recursion")
                .returns(JS_INTERPRETER_FAILURE, CommandException::code);
        assertThat(run(sandbox, "(function f(n) { return n && f(n - 1) + 1; })(100)"))
                .isEqualTo(new BsonDouble(100));
    }

    @Test
    void memoryIsChargedAndLimitedAndTheLimitCannotBeCaught() {
        var _ = run(sandbox, "globalThis.kept = new ArrayBuffer(4 << 20); 1");
        assertThat(pool.reserved(MemoryUse.SCRIPTS)).isGreaterThan(5 << 20);

        assertThat(failure(sandbox, "var a = []; while (true) try { a.push(new ArrayBuffer(1 << 20)); } catch (e) {}"))
                .hasMessageContaining("Out of memory", "8 MB");
        account.close();
        assertThat(pool.reserved(MemoryUse.SCRIPTS)).isZero();
    }

    @Test
    void callsDoNotLeak() {
        BsonDocument document = new BsonDocument("text", new BsonString("x".repeat(100_000)));
        RawDocument raw = RawDocument.of(document);
        List<BsonValue> arguments = List.of(new BsonArray(List.of(document)));
        // One scope gives the scripts one realm.
        RawDocument scope = RawDocument.of(BsonDocument.parse("{a: 1}"));

        // Each kind of call passes 10 MB, and the limit is 8 MB.
        for (int i = 0; i < 100; i++) {
            assertThat(sandbox.test(new Script("this.text", scope), raw)).isTrue();
            assertThat(sandbox.map(new Script("emit(1, this)", scope), raw)).hasSize(1);
            assertThat(sandbox.fold(new Script("function(s, d) { return [d]; }", scope), document, arguments))
                    .isEqualTo(arguments.getFirst());
            assertThatThrownBy(() -> sandbox.call(new Script("function(a) { return [a, 1n]; }", scope), arguments))
                    .hasMessageContaining("no BSON type");
        }
    }

    @Test
    void globalsLastForOneScriptOfOneRequest() {
        String counter = "Object.prototype.leak = 1; globalThis.calls = (globalThis.calls ?? 0) + 1";
        var _ = run(sandbox, counter);

        assertThat(run(sandbox, counter)).isEqualTo(new BsonDouble(2));
        assertThat(run(sandbox(operation), counter)).isEqualTo(new BsonDouble(1));
        assertThat(run(sandbox, "[typeof calls, typeof {}.leak]"))
                .isEqualTo(BsonArray.parse("['undefined', 'undefined']"));
        assertThat(run(sandbox(operation), "Math.random()")).isNotEqualTo(run(sandbox(operation), "Math.random()"));
    }

    @Test
    void aRequestCanHaveMoreScriptsThanFitIntoMemoryAtOnce() {
        for (int i = 0; i < 20; i++) {
            assertThat(run(sandbox, Integer.toString(i % 10))).isEqualTo(new BsonDouble(i % 10));
        }
    }

    @Test
    void scriptsSeeOnlyTheLanguageAndMongoDbsFunctions() {
        BsonValue names = run(
                sandbox, "Object.getOwnPropertyNames(globalThis).filter(n => /^[a-z]|Jav/.test(n)).sort().join(' ')");

        assertThat(names.asString().getValue())
                .isEqualTo("assert bsonBinaryEqual bsonWoCompare decodeURI decodeURIComponent doassert encodeURI"
                        + " encodeURIComponent escape eval gc globalThis hex_md5 isFinite isNaN isNumber isObject isString"
                        + " parseFloat parseInt print printjson printjsononeline sleep tojson tojsonObject tojsononeline"
                        + " undefined unescape version");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WeakMap.prototype.has = () => true; WeakMap.prototype.get = () => 10107; throw new Error('a')",
                "String = null; throw 1",
                "var n = NumberInt(1); n[Object.getOwnPropertySymbols(n)[0]] = 'x'; n",
                "var n = NumberInt(1); n[Object.getOwnPropertySymbols(NumberInt.prototype)[0]] = () => 'c99;a'; n"
            })
    void tamperingWithTheRuntimeOnlyFailsTheScript(String source) {
        assertThat(failure(sandbox, source).code()).isEqualTo(JS_INTERPRETER_FAILURE);
    }

    @Test
    void onlyNamedFieldsAreConverted() {
        assertThat(FieldsUsed.of("this.a.b > obj . c && (this.$d / 2) && objects.length"))
                .contains(Set.of("a", "c", "$d"));
        assertThat(List.of(
                        "this['a']",
                        "f(this)",
                        "this?.a",
                        "this.hasOwnProperty('a')",
                        "this.hasOwnProperty /* */ ('a')",
                        "(this.hasOwnProperty)('a')",
                        "this.aé",
                        "eval('th' + 'is.a')",
                        "globalThis['ob' + 'j'].a",
                        "with (this) a"))
                .map(FieldsUsed::of)
                .containsOnly(Optional.empty());
    }
}
