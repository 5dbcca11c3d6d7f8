package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** PCRE syntax and matching: whole matches and captures, and filters that may use index bounds. */
final class PatternFamily implements Family {
    private static final String CLASSES =
            ". . \\w \\W \\d \\D \\s \\S \\h \\H \\v \\R \\N \\X \\pL \\p{Lu} \\P{L} \\p{^Ll} \\p{Greek} \\p{L&} \\p{Xan} [ab] [^a] [a-c] [^\\W\\d] [\\w-] []a] [a&&b] [[a] [[:alpha:]] [[:^digit:]] [[:upper:]] [[:punct:]] [à-ÿ] [\\b\\n] [\\Qa-\\E] \\xe9 \\x{3c3} \\141 \\o{142} \\cJ \\n \\. \\Qa.\\E";
    private static final String ZERO_WIDTH =
            "^ $ \\b \\B \\A \\z \\Z \\G (?i) (?-i) (?m) (?s) (?x) (?U) (?^) (?#c) (?<=a) (?<!b|ab) (?<=\\w{2}) (*F) [[:<:]]";
    private static final String IDIOMS =
            "(a|b)\\1 (.)\\g{-1} (\\w)\\g1 (?P<n>a)(?P=n) (?<m>.)\\k<m> (a)?(?(1)b|c) (?(?=a)ab|.) (a(?1)?b) (?<r>a|b)(?&r) (?|(a)|(b)) (?(DEFINE)(?<d>a))(?&d) a{,2} a{ ] } #";
    private static final String INVALID =
            "( ) [ [b-a] \\u00e9 \\y \\8 a{2,1} (?<=a+) \\p{Nope} (?P<1>a) [[:nope:]] (?z) [:alpha:]";

    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = IntStream.range(0, 12)
                .mapToObj(
                        id -> Draw.document(
                                "{_id: %s, s: '%s'}",
                                id,
                                String.join(
                                        "",
                                        shared.list(
                                                0,
                                                7,
                                                () -> shared.pick(
                                                        "a",
                                                        "b",
                                                        shared.word(
                                                                "a b c A B 1 _ - . é É σ ς Σ ß ١ 😀 \\n \\r\\n \\u0020 \\u00a0 \\u0301"))))))
                .toList();
        String pattern = random.maybe(5, "(*UCP)")
                + random.maybe(20, "^")
                + alternatives(random, 2)
                + random.maybe(4, random.word("\\K. (*SKIP)(*F)|."));
        String arguments = "'" + pattern.replace("\\", "\\\\") + "'";
        String options = random.pick("", "", random.word("i m s x is"));
        BsonDocument command = random.percent(40)
                ? Draw.document("{find: '@coll', filter: {s: {$regex: %s, $options: '%s'}}}", arguments, options)
                : Draw.document(
                        "{find: '@coll', projection: {m: {$regexFind: {input: '$s', regex: {$literal: %s}, options: '%s'}}}}",
                        arguments, options);
        return Case.of(documents, command).withSetup(Conditions.index("{s: 1}")).with(Case.Trait.UNORDERED);
    }

    private static String alternatives(Draw random, int depth) {
        return String.join(
                "|",
                random.list(
                        1,
                        random.percent(40) ? 2 : 1,
                        () -> String.join("", random.list(1, 3, () -> term(random, depth)))));
    }

    private static String term(Draw random, int depth) {
        String quantifier =
                random.maybe(40, random.word("* + ? {2} {0,2} {1,}") + random.maybe(30, random.word("? +")));
        return switch (random.below(depth > 0 ? 11 : 9)) {
            case 0, 1, 2, 3 -> random.word("a a b b A é σ ß 😀") + quantifier;
            case 4, 5, 6 -> random.word(CLASSES) + quantifier;
            case 7 -> random.word(ZERO_WIDTH);
            case 8 -> random.word(random.percent(10) ? INVALID : IDIOMS);
            default -> random.word("( ( ( (?: (?> (?= (?! (?i:") + alternatives(random, depth - 1) + ")" + quantifier;
        };
    }
}
