package io.ostraka.query.collation;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.icu.text.Collator;
import com.ibm.icu.util.ULocale;
import java.lang.ref.WeakReference;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CollationLocalesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "EN-us",
                "en_US.UTF-8",
                "zh_Hant",
                "en_US.UTF-8-u-kn",
                "de-u-co-phonebk-kn-ks-level2",
                "en-US-u-va-posix",
                "da-u-kf-lower",
                "de@collation=phonebook;colReorder=Grek-digit;kv=space;colAlternate=shifted"
            })
    void aStoredSpellingKeepsItsRules(String locale) {
        assertThat(CollationLocales.collator(locale)).get().isEqualTo(Collator.getInstance(new ULocale(locale)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"unknown", "de@collation=phonebook;unknown="})
    void aLocaleIsNotRetained(String prefix) {
        WeakReference<String> locale = resolve(prefix + "x");
        System.gc();
        assertThat(locale.get()).isNull();
    }

    private static WeakReference<String> resolve(String locale) {
        var _ = CollationLocales.collator(locale);
        return new WeakReference<>(locale);
    }
}
