import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A worker for the "transactions" suite using Kafka's Java client, with transaction protocol version 2 (KIP-890).
 * See Transactions/Worker.cs for its arguments and output, and Transactions/Pipeline.cs for the workload.
 */
public final class JavaWorker implements AutoCloseable, ConsumerRebalanceListener {
    private static final String INPUT = "input";
    private static final List<String> OUTPUTS = List.of("plain", "compacted");
    private static final int PARTITIONS = 3;
    private static final int TIMEOUT_MS = 3000;
    private static final int ABORT_EVERY = 5;
    private static final int HOLD_MS = 100;

    private final List<ConsumerRecord<String, String>> batch = new ArrayList<>();
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;
    private final String group;

    private JavaWorker(String bootstrap, String group, String name) {
        this.group = group;
        Map<String, Object> impatient = Map.of(
            "bootstrap.servers", bootstrap, "reconnect.backoff.max.ms", 300, "retry.backoff.ms", 50, "retry.backoff.max.ms", 200, "metric.reporters", "");
        var writing = new HashMap<>(impatient);
        writing.putAll(Map.of("transactional.id", name, "transaction.timeout.ms", TIMEOUT_MS, "max.block.ms", 10_000));
        var reading = new HashMap<>(impatient);
        reading.putAll(Map.of(
            "group.id", group, "group.instance.id", name, "partition.assignment.strategy", RangeAssignor.class.getName(),
            "session.timeout.ms", TIMEOUT_MS, "heartbeat.interval.ms", 200, "max.poll.records", 2000,
            "isolation.level", "read_committed", "enable.auto.commit", false, "auto.offset.reset", "earliest"));
        producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
        consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    }

    public static void main(String[] arguments) throws InterruptedException {
        String bootstrap = arguments[0], group = arguments[1], name = arguments[2], life = arguments[3];
        var watch = new Thread(JavaWorker::endWithInput);
        watch.setDaemon(true);
        watch.start();
        for (int start = 0; ; start++) {
            try (var worker = new JavaWorker(bootstrap, group, name)) {
                worker.work(name + "." + life + "." + start);
            } catch (KafkaException | IllegalStateException e) {
                Throwable cause = e.getCause() == null ? e : e.getCause();
                System.out.println("R " + cause.getClass().getSimpleName() + " " + cause.getMessage());
            }
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        // The consumer seeks to the committed offsets automatically.
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        batch.clear();
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        consumer.close(Duration.ZERO);
    }

    private static void endWithInput() {
        try {
            System.in.readAllBytes();
        } catch (IOException e) {
            System.err.println(e);
        }
        Runtime.getRuntime().halt(0);
    }

    private void work(String prefix) throws InterruptedException {
        producer.initTransactions();
        consumer.subscribe(List.of(INPUT), this);
        for (int number = 1; ; number++) {
            consumer.poll(Duration.ofMillis(100)).forEach(batch::add);
            if (!batch.isEmpty()) transact(prefix + "." + number, number % ABORT_EVERY != 0);
        }
    }

    /** An aborted batch is kept for the next transaction. */
    private void transact(String transaction, boolean commits) throws InterruptedException {
        producer.beginTransaction();
        System.out.println("B " + transaction + " " + batch.size() * OUTPUTS.size());
        try {
            write(transaction);
            System.out.println("W " + transaction);
            Thread.sleep(HOLD_MS);
            if (commits) {
                System.out.println("C " + transaction);
                producer.commitTransaction();
                System.out.println("K " + transaction);
                batch.clear();
                return;
            }
        } catch (KafkaException e) {
            // The client refuses the abort if the error is fatal, or if the commit may yet succeed.
            System.err.println(e);
        }
        producer.abortTransaction();
        System.out.println("A " + transaction);
    }

    private void write(String transaction) {
        var positions = new HashMap<TopicPartition, OffsetAndMetadata>();
        for (var input : batch) {
            String key = group + " " + input.partition() + " " + input.offset();
            for (String topic : OUTPUTS) producer.send(new ProducerRecord<>(topic, (int) (input.offset() % PARTITIONS), key, transaction));
            positions.put(new TopicPartition(INPUT, input.partition()), new OffsetAndMetadata(input.offset() + 1));
        }
        producer.sendOffsetsToTransaction(positions, consumer.groupMetadata());
        producer.flush();
    }
}
