import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.apache.kafka.streams.state.Stores;

/**
 * An exactly-once Kafka Streams application that counts each customer's orders; see streams.sh.
 *
 * <p>A record of the topic "orders" has an order as its key and a customer as its value. For each of them, the topic
 * "counts" gets one update: the customer as its key, and "COUNT ORDER" as its value.
 *
 * <pre>java OrderCounter BOOTSTRAP STATE_DIR PAUSE_FILE COMMIT_FIFO</pre>
 */
public final class OrderCounter {
    public static void main(String[] arguments) throws InterruptedException {
        KafkaStreams streams = new KafkaStreams(
            topology(Path.of(arguments[2])), config(arguments[0], arguments[1]), new LateCommits(Path.of(arguments[3])));
        CountDownLatch failed = new CountDownLatch(1);
        streams.setStateListener((state, previous) -> {
            System.out.println("state " + state);
            if (state == KafkaStreams.State.ERROR) {
                failed.countDown();
            }
        });
        streams.setGlobalStateRestoreListener(new RestoreReporter());
        // close() can return, and the JVM halt, before the listener has printed the last state.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            streams.close();
            System.out.println("state " + streams.state());
        }));
        streams.start();
        failed.await();
        System.exit(1);
    }

    private static Topology topology(Path pauseFile) {
        StreamsBuilder builder = new StreamsBuilder();
        KStream<String, String> updates = builder.<String, String>stream("orders")
            .map((order, customer) -> KeyValue.pair(customer, order))
            .groupByKey(Grouped.as("by-customer"))
            .aggregate(
                () -> "0 none",
                (customer, order, previous) -> (Long.parseLong(previous.split(" ")[0]) + 1) + " " + order,
                // The cache would merge consecutive updates of a customer.
                Materialized.<String, String>as(Stores.persistentKeyValueStore("store")).withCachingDisabled())
            .toStream();
        updates.to("counts");
        updates.foreach((customer, update) -> pauseIfRequested(pauseFile, update.split(" ")[1]));
        return builder.build();
    }

    /** Blocks the stream thread permanently. The producer still sends the order's update, but nothing commits it. */
    private static void pauseIfRequested(Path pauseFile, String order) {
        if (Files.exists(pauseFile)) {
            System.out.println("paused after " + order);
            new Semaphore(0).acquireUninterruptibly();
        }
    }

    private static Properties config(String bootstrap, String stateDir) {
        Properties config = new Properties();
        config.put("application.id", "counter");
        config.put("bootstrap.servers", bootstrap);
        config.put("state.dir", stateDir);
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("replication.factor", 3);
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        // An instance without state gets its tasks at once, not after a probing rebalance.
        config.put("acceptable.recovery.lag", Long.MAX_VALUE);
        config.put("consumer.session.timeout.ms", 15_000);
        // An instance without its state directory has a new transactional id, so only this timeout aborts the old
        // transaction. The default of 10 s would also expire for live instances on a busy machine.
        config.put("producer.transaction.timeout.ms", 30_000);
        return config;
    }

    /** If the FIFO exists, delays one commit until a writer has closed the FIFO. */
    private static final class LateCommits extends DefaultKafkaClientSupplier {
        private final Path fifo;

        LateCommits(Path fifo) {
            this.fifo = fifo;
        }

        @Override
        public Producer<byte[], byte[]> getProducer(Map<String, Object> config) {
            return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()) {
                @Override
                public void commitTransaction() {
                    if (Files.exists(fifo)) {
                        flush();
                        System.out.println("delaying a commit");
                        awaitWriter();
                    }
                    super.commitTransaction();
                }
            };
        }

        private void awaitWriter() {
            try {
                Files.readAllBytes(fifo);
                Files.delete(fifo);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final class RestoreReporter implements StateRestoreListener {
        @Override
        public void onRestoreStart(TopicPartition changelog, String store, long startOffset, long endOffset) {}

        @Override
        public void onBatchRestored(TopicPartition changelog, String store, long endOffset, long records) {}

        @Override
        public void onRestoreEnd(TopicPartition changelog, String store, long records) {
            System.out.println("restored " + records + " records from " + changelog);
        }
    }
}
