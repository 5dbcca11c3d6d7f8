package io.ostraka.wire.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CRLHolder;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CRLConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.jspecify.annotations.NullMarked;

/** The certificates, revocation lists and private key in a PEM file. Bouncy Castle decodes OpenSSL's key formats. */
@NullMarked
final class PemFile {
    private final Path path;
    private final List<Object> entries = new ArrayList<>();

    PemFile(Path path) throws IOException {
        this.path = path;
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            throw new IOException(path + " is not a readable file");
        }
        try (PEMParser parser = new PEMParser(Files.newBufferedReader(path, StandardCharsets.ISO_8859_1))) {
            for (Object entry = parser.readObject(); entry != null; entry = parser.readObject()) {
                entries.add(entry);
            }
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            throw new IOException(path + " is not a valid PEM file: " + e.getMessage(), e);
        }
    }

    List<X509Certificate> certificates() throws GeneralSecurityException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (X509CertificateHolder holder : required(X509CertificateHolder.class, "certificate")) {
            certificates.add(new JcaX509CertificateConverter().getCertificate(holder));
        }
        return certificates;
    }

    List<X509CRL> revocationLists() throws GeneralSecurityException {
        List<X509CRL> lists = new ArrayList<>();
        for (X509CRLHolder holder : required(X509CRLHolder.class, "certificate revocation list")) {
            lists.add(new JcaX509CRLConverter().getCRL(holder));
        }
        return lists;
    }

    private <T> List<T> required(Class<T> type, String description) throws GeneralSecurityException {
        List<T> found =
                entries.stream().filter(type::isInstance).map(type::cast).toList();
        if (found.isEmpty()) {
            throw new GeneralSecurityException(path + " contains no " + description);
        }
        return found;
    }

    /** Returns the private key, which must belong to the first certificate. */
    PrivateKey privateKey(Optional<String> password) throws GeneralSecurityException, IOException {
        PrivateKey key = new JcaPEMKeyConverter()
                .getPrivateKey(decodeKey(password.orElse("").toCharArray()));
        if (!matches(key, certificates().getFirst())) {
            throw new GeneralSecurityException("the private key in " + path + " does not match its first certificate");
        }
        return key;
    }

    private PrivateKeyInfo decodeKey(char[] password) throws GeneralSecurityException {
        try {
            for (Object entry : entries) {
                PrivateKeyInfo key = switch (entry) {
                    case PrivateKeyInfo plain -> plain;
                    case PEMKeyPair pair -> pair.getPrivateKeyInfo();
                    case PEMEncryptedKeyPair pair ->
                        pair.decryptKeyPair(new BcPEMDecryptorProvider(password))
                                .getPrivateKeyInfo();
                    case PKCS8EncryptedPrivateKeyInfo encrypted ->
                        encrypted.decryptPrivateKeyInfo(new JcePKCSPBEInputDecryptorProviderBuilder()
                                .setProvider(new BouncyCastleProvider())
                                .build(password));
                    default -> null;
                };
                if (key != null) {
                    return key;
                }
            }
        } catch (IOException | PKCSException e) {
            throw new GeneralSecurityException(
                    "cannot decrypt the private key in " + path + ": the password is missing or wrong", e);
        }
        throw new GeneralSecurityException(path + " contains no private key");
    }

    private static boolean matches(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())) {
            return false;
        }
        if (key instanceof RSAKey own && certificate.getPublicKey() instanceof RSAKey certified) {
            return own.getModulus().equals(certified.getModulus());
        }
        Signature signature =
                Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        signature.update(certificate.getEncoded());
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update(certificate.getEncoded());
        return signature.verify(signed);
    }
}
