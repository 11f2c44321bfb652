import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;

/**
 * Runs three replicas of one SOFAJRaft group in this process, each with its own storage and connections. One thread
 * keeps a number of proposals outstanding. An entry counts once the leader has applied it. The workload and the output
 * format match RaftLog.LoadGenerator/RaftLayer/LayerProgram.cs.
 */
public final class JRaftLayer {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int REPLICAS = 3;
    private static final Duration WARM_UP = Duration.ofSeconds(4);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Arguments: FOLDER BYTES OUTSTANDING SECONDS. */
    public static void main(String[] args) {
        // Exits explicitly, because SOFAJRaft's threads would keep the JVM running.
        try {
            var duration = Duration.ofSeconds(Long.parseLong(args[3]));
            System.exit(run(Path.of(args[0]), Integer.parseInt(args[1]), Integer.parseInt(args[2]), duration));
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static int run(Path root, int bytes, int outstanding, Duration duration) throws Exception {
        var peers = peersOnFreePorts();
        var replicas = new ArrayList<Node>();
        for (var peer : peers) {
            replicas.add(startReplica(peer, peers, root.resolve("replica-" + peer.getPort())));
        }
        var proposer = new Proposer(awaitLeader(replicas), new byte[bytes], outstanding);
        proposer.run(WARM_UP);

        var cpuBefore = cpuTime();
        var start = System.nanoTime();
        var latencies = proposer.run(duration);
        var seconds = (System.nanoTime() - start) / 1e9;
        var cpuMicros = cpuTime().minus(cpuBefore).toNanos() / 1e3;

        var sorted = latencies.sorted().toArray();
        var rate = sorted.length / seconds;
        System.out.printf(
            Locale.ROOT,
            "SOFAJRaft: groups 1, %d B, %d outstanding: %.0f entries/s, %.1f MB/s, ms p50 %.2f p99 %.2f, "
                + "%.1f CPU us/entry, failed %d%n",
            bytes, outstanding, rate, rate * bytes / 1e6, percentileMs(sorted, 0.5), percentileMs(sorted, 0.99),
            cpuMicros / sorted.length, proposer.failed());
        return proposer.failed() == 0 ? 0 : 1;
    }

    /** Holds all ports until the last is chosen, so that they differ. */
    private static List<PeerId> peersOnFreePorts() throws IOException {
        var sockets = new ArrayList<ServerSocket>();
        for (var i = 0; i < REPLICAS; i++) {
            sockets.add(new ServerSocket(0, 1, InetAddress.getByName(LOOPBACK)));
        }
        var peers = sockets.stream().map(socket -> new PeerId(LOOPBACK, socket.getLocalPort())).toList();
        for (var socket : sockets) {
            socket.close();
        }
        return peers;
    }

    /** Starts a replica with SOFAJRaft's default options: a RocksDB log, pipelined replication and no snapshots. */
    private static Node startReplica(PeerId self, List<PeerId> peers, Path folder) throws IOException {
        Files.createDirectories(folder);
        var options = new NodeOptions();
        options.setInitialConf(new Configuration(peers));
        options.setLogUri(folder.resolve("log").toString());
        options.setRaftMetaUri(folder.resolve("meta").toString());
        options.setFsm(new EmptyStateMachine());
        options.getRaftOptions().setSync(true);

        // RaftRpcServerFactory.createRaftRpcServer would listen on all interfaces.
        RpcFactoryHelper.rpcFactory().ensurePipeline();
        var server = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(LOOPBACK, self.getPort(), true));
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        return new RaftGroupService("layer", self, options, server).start();
    }

    private static Node awaitLeader(List<Node> replicas) throws InterruptedException, TimeoutException {
        var deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (var replica : replicas) {
                if (replica.isLeader()) {
                    return replica;
                }
            }
            Thread.sleep(10);
        }
        throw new TimeoutException("No leader was elected within " + TIMEOUT.toSeconds() + " s.");
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static double percentileMs(long[] sortedNanos, double fraction) {
        return sortedNanos[(int) Math.ceil(sortedNanos.length * fraction) - 1] / 1e6;
    }

    /** Only acknowledges entries. An entry has a callback on the leader, and none on a follower. */
    private static final class EmptyStateMachine extends StateMachineAdapter {
        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                if (entries.done() != null) {
                    entries.done().run(Status.OK());
                }
            }
        }
    }

    /**
     * Proposes on one thread; callbacks run on others. To keep wake-ups out of the measurement, the thread proposes
     * again only after an eighth of the outstanding limit has been applied.
     */
    private static final class Proposer {
        private final Node leader;
        private final byte[] payload;
        private final int outstanding;
        private final Semaphore freeSlots;
        private long failed;

        Proposer(Node leader, byte[] payload, int outstanding) {
            this.leader = leader;
            this.payload = payload;
            this.outstanding = outstanding;
            this.freeSlots = new Semaphore(outstanding);
        }

        /** Proposes for the duration, waits for the outstanding entries, and returns each latency in nanoseconds. */
        LongStream run(Duration duration) throws InterruptedException, TimeoutException {
            var latencies = LongStream.builder();
            var burst = Math.max(1, outstanding / 8);
            var deadline = System.nanoTime() + duration.toNanos();
            while (System.nanoTime() < deadline) {
                acquire(burst);
                for (var i = 0; i < burst; i++) {
                    var proposedAt = System.nanoTime();
                    leader.apply(new Task(ByteBuffer.wrap(payload), status -> complete(status, proposedAt, latencies)));
                }
            }
            acquire(outstanding);
            freeSlots.release(outstanding);
            return latencies.build();
        }

        synchronized long failed() {
            return failed;
        }

        private synchronized void complete(Status status, long proposedAt, LongStream.Builder latencies) {
            if (!status.isOk() && failed++ == 0) {
                System.err.println("Proposal failed: " + status);
            }
            latencies.add(System.nanoTime() - proposedAt);
            freeSlots.release();
        }

        private void acquire(int slots) throws InterruptedException, TimeoutException {
            if (!freeSlots.tryAcquire(slots, TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new TimeoutException("Proposals did not complete within " + TIMEOUT.toSeconds() + " s.");
            }
        }
    }
}
