import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The clients of the "rolling-restarts" suite, with the default timeouts and backoffs of Kafka's Java client.
 * See Restarts/StockClients.cs for the arguments and the output.
 */
public final class JavaStockClients implements Runnable {
    private static final String INPUT = "input";
    private static final String OUTPUT = "output";
    private static final int PARTITIONS = 3;
    private static final int SESSION_MS = 8000;
    private static final CountDownLatch STOP = new CountDownLatch(1);

    /** Two threads of the client race at a leader change, also with Apache Kafka (docs/known-issues.md). The next poll works. */
    private static final String POSITION_RACE = "Cannot set a new position without a valid current position";

    private final String bootstrap;
    private final String name;
    private final String kind;
    private final int intervalMs;

    private JavaStockClients(String bootstrap, String name) {
        this.bootstrap = bootstrap;
        this.name = name;
        kind = name.split("-")[1];
        intervalMs = Integer.parseInt(name.split("-")[2]);
    }

    public static void main(String[] arguments) throws IOException {
        Arrays.stream(arguments).skip(1).forEach(name -> new Thread(new JavaStockClients(arguments[0], name)).start());
        System.in.readAllBytes();
        STOP.countDown();
    }

    @Override
    public void run() {
        var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", name, "auto.offset.reset", "earliest"));
        config.putAll(kind.equals("consumer") ? Map.of("group.protocol", kind) : Map.of("session.timeout.ms", SESSION_MS, "heartbeat.interval.ms", 1000));
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            if (kind.equals("transactional")) transact(consumer.groupMetadata());
            else consume(consumer);
        } catch (RuntimeException | InterruptedException e) {
            System.out.println(name + " failed: " + e + ", caused by " + e.getCause());
        }
    }

    private boolean continues() throws InterruptedException {
        return !STOP.await(intervalMs, TimeUnit.MILLISECONDS);
    }

    private void consume(KafkaConsumer<String, String> consumer) throws InterruptedException {
        consumer.subscribe(List.of(INPUT));
        while (continues()) {
            try {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> System.out.println(name + " " + record.partition()));
            } catch (IllegalStateException e) {
                if (!kind.equals("consumer") || !POSITION_RACE.equals(e.getMessage())) throw e;
            }
        }
    }

    private void transact(ConsumerGroupMetadata group) throws InterruptedException {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", name);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int number = 0; continues(); number++) {
                producer.beginTransaction();
                try {
                    producer.send(new ProducerRecord<>(OUTPUT, number % PARTITIONS, null, name));
                    producer.sendOffsetsToTransaction(Map.of(new TopicPartition(INPUT, 0), new OffsetAndMetadata(number)), group);
                    producer.commitTransaction();
                    System.out.println(name);
                } catch (KafkaException e) {
                    // The client rejects the abort if the error is fatal.
                    producer.abortTransaction();
                }
            }
        }
    }
}
