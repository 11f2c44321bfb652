import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.IntegerDeserializer;

/** The Java counterpart of QueueWorker. Arguments: bootstrap servers, queue. */
public final class JavaQueueWorker {
    private static final int CRASH = -1;
    private static volatile boolean stopping;

    public static void main(String[] args) throws InterruptedException {
        Thread input = new Thread(() -> {
            try {
                System.in.read();
            } catch (IOException e) {
                e.printStackTrace();
            }
            stopping = true;
        });
        input.setDaemon(true);
        input.start();

        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[1]);
        try (var consumer = new KafkaShareConsumer<>(config, new IntegerDeserializer(), new IntegerDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (!stopping) {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    if (record.value() == CRASH)
                        Runtime.getRuntime().halt(1);
                    Thread.sleep(1);
                    System.out.println(record.value());
                }
                consumer.commitSync(Duration.ofSeconds(10));
            }
        }
    }
}
