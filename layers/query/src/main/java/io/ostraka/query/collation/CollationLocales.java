package io.ostraka.query.collation;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.lang.UProperty;
import com.ibm.icu.text.Collator;
import com.ibm.icu.text.RuleBasedCollator;
import com.ibm.icu.util.ULocale;
import io.ostraka.query.value.LongStrings;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Resolves the locale of a collation. ICU retains every string from which a {@link ULocale} is constructed, so a
 * client's string reaches only ICU's static parsers, and this class applies its keywords.
 */
@NullMarked
final class CollationLocales {
    private static final Map<List<String>, ULocale> AVAILABLE = Arrays.stream(Collator.getAvailableULocales())
            .collect(Collectors.toUnmodifiableMap(locale -> subtags(locale.getBaseName()), locale -> locale));
    private static final Pattern EXTENSION = Pattern.compile("[-_][^-_][-_]");
    private static final Pattern MALFORMED_SUBTAG = Pattern.compile("-(?!\\w{1,8}(-|$))");
    private static final Pattern KEYWORD = Pattern.compile("-(\\w\\w)\\b((?:-\\w{3,8}\\b){0,256}+)");
    private static final List<String> REORDER_GROUPS = List.of("space", "punct", "symbol", "currency", "digit");

    private CollationLocales() {}

    /** Returns a modifiable collator, or nothing if the locale or one of its keywords is invalid. */
    static Optional<RuleBasedCollator> collator(String locale) {
        boolean hasKeywords = locale.indexOf('@') >= 0;
        try {
            String id = !hasKeywords && EXTENSION.matcher(locale).find() ? fromLanguageTag(locale) : locale;
            ULocale base = AVAILABLE.get(subtags(id));
            String kind = ULocale.getKeywordValue(id, "collation");
            if (base == null
                    || (kind == null
                            ? hasKeywords
                            : !List.of(Collator.getKeywordValuesForLocale("collation", base, false))
                                    .contains(kind))) {
                return Optional.empty();
            }
            RuleBasedCollator collator =
                    ((RuleBasedCollator) Collator.getInstance(base.setKeywordValue("collation", kind))).cloneAsThawed();
            applyKeywords(
                    collator,
                    name -> Optional.ofNullable(ULocale.getKeywordValue(id, name))
                            .map(LongStrings::toLowerCase));
            return Optional.of(collator);
        } catch (IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    private static List<String> subtags(String id) {
        return List.of(ULocale.getLanguage(id), ULocale.getScript(id), ULocale.getCountry(id), ULocale.getVariant(id));
    }

    /** Converts a BCP 47 tag with extensions to an ICU locale ID. The JDK's parser would cache the tag too. */
    private static String fromLanguageTag(String tag) {
        String normal = MALFORMED_SUBTAG.split(tag.replace('_', '-'), 2)[0].toLowerCase(Locale.ROOT);
        // An extended language subtag replaces the language before it.
        String base = EXTENSION.split(normal + "-x-", 2)[0].replaceFirst("^[a-z]{2,3}-(?=[a-z]{3}\\b)", "");
        String[] unicode = normal.split("-x-", 2)[0].split("-u(?=-)", 2);
        Map<String, String> keywords = new TreeMap<>();
        Matcher keyword = KEYWORD.matcher(unicode.length == 2 ? EXTENSION.split(unicode[1], 2)[0] : "");
        while (keyword.find()) {
            String type = keyword.group(2).isEmpty() ? "yes" : keyword.group(2).substring(1);
            keywords.putIfAbsent(keyword.group(1), type);
        }
        return base
                + ("posix".equals(keywords.get("va")) && !base.endsWith("posix") ? "_POSIX" : "")
                + keywords.entrySet().stream()
                        .map(each -> ULocale.toLegacyKey(each.getKey()) + "="
                                + ULocale.toLegacyType(each.getKey(), each.getValue()))
                        .collect(Collectors.joining(";", "@", ""));
    }

    private static void applyKeywords(RuleBasedCollator collator, Function<String, Optional<String>> keyword) {
        if (keyword.apply("variableTop").isPresent()
                || keyword.apply("colHiraganaQuaternary").isPresent()) {
            throw new IllegalArgumentException("Unsupported collation keyword");
        }
        keyword.apply("colStrength")
                .ifPresent(value -> collator.setStrength(
                        value.equals("identical")
                                ? Collator.IDENTICAL
                                : position(value, List.of("primary", "secondary", "tertiary", "quaternary"))));
        keyword.apply("colBackwards").ifPresent(value -> collator.setFrenchCollation(isYes(value)));
        keyword.apply("colCaseLevel").ifPresent(value -> collator.setCaseLevel(isYes(value)));
        keyword.apply("colNumeric").ifPresent(value -> collator.setNumericCollation(isYes(value)));
        keyword.apply("colNormalization")
                .ifPresent(value -> collator.setDecomposition(
                        isYes(value) ? Collator.CANONICAL_DECOMPOSITION : Collator.NO_DECOMPOSITION));
        keyword.apply("colAlternate")
                .ifPresent(value -> collator.setAlternateHandlingShifted(
                        position(value, List.of("non-ignorable", "shifted")) == 1));
        keyword.apply("colCaseFirst").ifPresent(value -> {
            int first = position(value, List.of("no", "lower", "upper"));
            collator.setLowerCaseFirst(first == 1);
            collator.setUpperCaseFirst(first == 2);
        });
        keyword.apply("colReorder")
                .ifPresent(value -> collator.setReorderCodes(Arrays.stream(value.split("-", -1))
                        .mapToInt(name -> name.length() == 4
                                ? UCharacter.getPropertyValueEnum(UProperty.SCRIPT, name)
                                : reorderGroup(name))
                        .toArray()));
        keyword.apply("kv").ifPresent(value -> collator.setMaxVariable(reorderGroup(value)));
    }

    private static int reorderGroup(String name) {
        return Collator.ReorderCodes.FIRST + position(name, REORDER_GROUPS);
    }

    private static boolean isYes(String value) {
        return position(value, List.of("no", "yes")) == 1;
    }

    private static int position(String value, List<String> allowed) {
        if (!allowed.contains(value)) {
            throw new IllegalArgumentException("Expected one of " + allowed);
        }
        return allowed.indexOf(value);
    }
}
