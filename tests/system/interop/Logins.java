import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs authentication attempts with Kafka's Java client; see attempts.sh.
 *
 * <pre>java -cp 'KAFKA/libs/*' Logins.java AUTHORITY &lt;ATTEMPTS</pre>
 */
public final class Logins {
    private static final String SECURITY = "org.apache.kafka.common.security.";

    private record Attempt(String name, String bootstrap, String mechanism, String user, String secret, Path file) {
        static Attempt parse(String line) {
            String[] words = line.split(" ");
            return new Attempt(words[0], words[1], words[2], words[3], words[4], words.length > 5 ? Path.of(words[5]) : null);
        }

        boolean showsToken() {
            return mechanism.equals("OAUTHBEARER");
        }
    }

    public static void main(String[] arguments) {
        List<Attempt> attempts = new BufferedReader(new InputStreamReader(System.in)).lines().map(Attempt::parse).toList();
        List<String> issuers = attempts.stream().filter(Attempt::showsToken).map(Attempt::secret).toList();
        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", String.join(",", issuers));
        for (Attempt attempt : attempts) {
            new Thread(() -> System.out.println(attempt.name + ": " + write(attempt, arguments[0]))).start();
        }
    }

    private static String write(Attempt attempt, String authority) {
        try (var producer = new KafkaProducer<>(config(attempt, authority), new StringSerializer(), new StringSerializer())) {
            do {
                producer.send(new ProducerRecord<>("logins", "hello")).get();
                Thread.sleep(100);
            } while (attempt.file != null && Files.exists(attempt.file));
            return "written";
        } catch (ExecutionException e) {
            return e.getCause().toString();
        } catch (InterruptedException | RuntimeException e) {
            return e + ", by " + e.getCause();
        }
    }

    private static Map<String, Object> config(Attempt attempt, String authority) {
        Map<String, Object> config = new HashMap<>(Map.of(
            "client.id", attempt.name,
            "bootstrap.servers", attempt.bootstrap,
            "security.protocol", "SASL_SSL",
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", authority,
            "sasl.mechanism", attempt.mechanism,
            // An idempotent producer may wrap the authentication error in another, depending on thread timing.
            "enable.idempotence", false));
        if (attempt.showsToken()) {
            config.put("sasl.login.callback.handler.class", SECURITY + "oauthbearer.OAuthBearerLoginCallbackHandler");
            config.put("sasl.oauthbearer.token.endpoint.url", attempt.secret);
            config.put("sasl.jaas.config", SECURITY + "oauthbearer.OAuthBearerLoginModule required clientId=\"%s\" clientSecret=any;".formatted(attempt.user));
        } else {
            String module = attempt.mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
            config.put("sasl.jaas.config", SECURITY + module + " required username=\"%s\" password=\"%s\";".formatted(attempt.user, attempt.secret));
        }
        return config;
    }
}
