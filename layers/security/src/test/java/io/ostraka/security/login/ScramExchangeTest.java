package io.ostraka.security.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.security.user.Scram;
import java.util.Base64;
import java.util.Locale;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScramExchangeTest {
    private static final Scram SCRAM = Scram.SHA_256;
    private static final byte[] CLIENT_KEY = new byte[32];
    private static final BsonDocument CREDENTIAL = BsonDocument.parse(String.format(
            Locale.ROOT,
            "{iterationCount: 5000, salt: 'c2FsdA==', storedKey: '%s', serverKey: 'a2V5'}",
            Base64.getEncoder().encodeToString(SCRAM.hash(CLIENT_KEY))));

    @Test
    void aProofIsValidOnlyForItsOwnConversation() {
        ScramExchange exchange = new ScramExchange(SCRAM, "n,,n=ada,r=client", "one");
        // With a client key of zeros, the proof equals the client's signature.
        String proof = "c=biws,r=clientone,p="
                + Base64.getEncoder()
                        .encodeToString(SCRAM.hmac(
                                SCRAM.hash(CLIENT_KEY),
                                "n=ada,r=client," + exchange.challenge(CREDENTIAL) + ",c=biws,r=clientone"));
        assertThat(exchange.verify(proof, CREDENTIAL)).startsWith("v=");
        ScramExchange later = new ScramExchange(SCRAM, "n,,n=ada,r=client", "two");
        assertThatThrownBy(() -> later.verify(proof, CREDENTIAL)).hasMessageContaining("nonce");
        assertThatThrownBy(() -> later.verify(proof.replace("clientone", "clienttwo"), CREDENTIAL))
                .hasMessage("wrong password");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "n,,n=,r=a",
                "n,,n=a=b,r=a",
                "n,a=root,n=ada,r=a",
                "p=tls-unique,,n=ada,r=a",
                "n,,m=x,n=ada,r=a",
                "n,,n=ada,r="
            })
    void anInvalidFirstMessageIsRejected(String message) {
        assertThatThrownBy(() -> new ScramExchange(SCRAM, message)).isInstanceOf(CommandException.class);
    }
}
