package io.ostraka.wire.tls;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which certificate subjects are those of members. The O, OU and DC attributes alone are not enough, because an organization's
 * applications usually have the same ones.
 */
@NullMarked
final class MemberSubjects {
    private static final List<String> ORGANIZATION = List.of("O", "OU", "DC");

    private MemberSubjects() {}

    /** Whether a subject has the organization of this process's own, and either equals it or has one of the listed common names. */
    static boolean isMember(String subject, String own, List<String> commonNames) {
        List<Rdn> attributes = parse(subject);
        List<Rdn> ownAttributes = parse(own);
        Set<Rdn> organization = ofTypes(attributes, ORGANIZATION);
        if (organization.isEmpty() || !organization.equals(ofTypes(ownAttributes, ORGANIZATION))) {
            return false;
        }
        if (attributes.equals(ownAttributes)) {
            return true;
        }
        Set<Rdn> names = ofTypes(attributes, List.of("CN"));
        if (names.size() != 1 || names.iterator().next().size() != 1) {
            return false;
        }
        String name = String.valueOf(names.iterator().next().getValue());
        return commonNames.stream().anyMatch(pattern -> matches(pattern, name));
    }

    private static boolean matches(String pattern, String name) {
        String expression =
                Arrays.stream(pattern.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
        return Pattern.compile(expression, Pattern.CASE_INSENSITIVE)
                .matcher(name)
                .matches();
    }

    private static Set<Rdn> ofTypes(List<Rdn> attributes, List<String> types) {
        Set<Rdn> found = new HashSet<>();
        for (Rdn attribute : attributes) {
            if (types.stream().anyMatch(type -> attribute.toAttributes().get(type) != null)) {
                found.add(attribute);
            }
        }
        return found;
    }

    private static List<Rdn> parse(String subject) {
        try {
            return new LdapName(subject).getRdns();
        } catch (InvalidNameException notADistinguishedName) {
            return List.of();
        }
    }
}
