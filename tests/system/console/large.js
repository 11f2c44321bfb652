import { Cluster, commit, connected, eventually } from './cluster.js';

const [topics, groups] = [1000, 10_000];

export const topicAt = (i) => `topic-${String(i % topics).padStart(4, '0')}`;

/** Three brokers with 1,000 topics of three replicas, and 10,000 groups. The first topic has twelve partitions, the others one. */
export async function startLarge(executable) {
    const cluster = await Cluster.start(executable, 3, { 'logging.level': 'warn', 'cluster.electionTimeout': '2s' });
    const kafka = cluster.kafka();
    const admin = await connected(kafka.admin());
    await inBatches(topics, 100, (batch) =>
        eventually(() =>
            admin.createTopics({
                topics: batch.map((i) => ({ topic: topicAt(i), numPartitions: i === 0 ? 12 : 1, replicationFactor: 3 })),
                waitForLeaders: false,
            }),
        ),
    );
    await inBatches(groups, 200, (batch) =>
        Promise.all(batch.map((i) => commit(kafka, `group-${String(i).padStart(5, '0')}`, topicAt(i), [0]))),
    );
    return cluster;
}

async function inBatches(count, size, run) {
    for (let first = 0; first < count; first += size) await run(Array.from({ length: size }, (_, i) => first + i));
}
