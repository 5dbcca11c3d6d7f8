package io.ostraka.wire.tls;

import static java.util.Map.entry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.ASN1UniversalString;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.jspecify.annotations.NullMarked;

/**
 * Formats a certificate's subject as {@code openssl x509 -subject -nameopt RFC2253} does, which is how MongoDB names
 * x.509 users. The JDK's format knows fewer attribute names and escapes other characters.
 */
@NullMarked
final class SubjectName {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final String SPECIAL_CHARACTERS = ",+\"\\<>;";
    private static final Map<String, String> ATTRIBUTE_NAMES = Map.ofEntries(
            entry("0.9.2342.19200300.100.1.1", "UID"),
            entry("0.9.2342.19200300.100.1.3", "mail"),
            entry("0.9.2342.19200300.100.1.25", "DC"),
            entry("1.2.840.113549.1.9.1", "emailAddress"),
            entry("1.2.840.113549.1.9.2", "unstructuredName"),
            entry("1.3.6.1.4.1.311.60.2.1.1", "jurisdictionL"),
            entry("1.3.6.1.4.1.311.60.2.1.2", "jurisdictionST"),
            entry("1.3.6.1.4.1.311.60.2.1.3", "jurisdictionC"),
            entry("2.5.4.3", "CN"),
            entry("2.5.4.4", "SN"),
            entry("2.5.4.5", "serialNumber"),
            entry("2.5.4.6", "C"),
            entry("2.5.4.7", "L"),
            entry("2.5.4.8", "ST"),
            entry("2.5.4.9", "street"),
            entry("2.5.4.10", "O"),
            entry("2.5.4.11", "OU"),
            entry("2.5.4.12", "title"),
            entry("2.5.4.13", "description"),
            entry("2.5.4.15", "businessCategory"),
            entry("2.5.4.17", "postalCode"),
            entry("2.5.4.18", "postOfficeBox"),
            entry("2.5.4.20", "telephoneNumber"),
            entry("2.5.4.41", "name"),
            entry("2.5.4.42", "GN"),
            entry("2.5.4.43", "initials"),
            entry("2.5.4.44", "generationQualifier"),
            entry("2.5.4.46", "dnQualifier"),
            entry("2.5.4.65", "pseudonym"),
            entry("2.5.4.72", "role"),
            entry("2.5.4.97", "organizationIdentifier"));

    private SubjectName() {}

    static String of(X509Certificate certificate) {
        X500Name name =
                X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
        return Arrays.asList(name.getRDNs()).reversed().stream()
                .map(SubjectName::format)
                .collect(Collectors.joining(","));
    }

    private static String format(RDN name) {
        return Arrays.asList(name.getTypesAndValues()).reversed().stream()
                .map(SubjectName::format)
                .collect(Collectors.joining("+"));
    }

    private static String format(AttributeTypeAndValue attribute) {
        String type = attribute.getType().getId();
        ASN1Primitive value = attribute.getValue().toASN1Primitive();
        // The other two string types return hexadecimal digits, not their text.
        if (ATTRIBUTE_NAMES.containsKey(type)
                && value instanceof ASN1String text
                && !(value instanceof ASN1BitString || value instanceof ASN1UniversalString)) {
            return ATTRIBUTE_NAMES.get(type) + "=" + escape(text.getString());
        }
        try {
            return ATTRIBUTE_NAMES.getOrDefault(type, type) + "=#" + HEX.formatHex(value.getEncoded(ASN1Encoding.DER));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String escape(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < bytes.length; i++) {
            char next = (char) (bytes[i] & 0xFF);
            if (next < ' ' || next > '~') {
                escaped.append('\\').append(HEX.toHexDigits(bytes[i]));
            } else if (SPECIAL_CHARACTERS.indexOf(next) >= 0
                    || (next == '#' && i == 0)
                    || (next == ' ' && (i == 0 || i == bytes.length - 1))) {
                escaped.append('\\').append(next);
            } else {
                escaped.append(next);
            }
        }
        return escaped.toString();
    }
}
