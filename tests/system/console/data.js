import { commit, connected, eventually, producerOf } from './cluster.js';

export const markup = `<img src="x" onerror="alert(1)"><script>alert(2)</script><b id="injected">&amp;</b>`;
export const oddGroup = `<b id="injected">a/b?c#d %41 & ü</b>`;
export const longTopic = 'long-'.repeat(40);
export const exactJson = '{"id":9007199254740993,"2":1.10,"1":[],"note":"a, \\"b\\": {c}"}';

/** Order number n is at offset n of `orders`, and n minutes after this. */
export const firstOrderAt = Math.floor(Date.now() / 60_000) * 60_000 - 3 * 3_600_000;

/** What the tests look at. */
export async function fill(cluster) {
    const kafka = cluster.kafka();
    const admin = await connected(kafka.admin());
    const topics = [
        { topic: 'orders', numPartitions: 1, replicationFactor: 3, configEntries: [{ name: 'retention.ms', value: '86400000' }] },
        { topic: 'clicks', numPartitions: 6, replicationFactor: 3 },
        { topic: 'oddities', numPartitions: 1, replicationFactor: 3 },
        { topic: longTopic, numPartitions: 1, replicationFactor: 3 },
    ];
    await eventually(() => admin.createTopics({ topics, waitForLeaders: false }));

    const producer = await producerOf(kafka);
    const send = (topic, messages) => eventually(() => producer.send({ topic, messages }));
    const order = (n) => ({
        key: `order-${n}`,
        value: JSON.stringify({ n, item: n === 7 ? 'Needle' : 'hay' }),
        timestamp: String(firstOrderAt + n * 60_000),
    });
    await send(
        'orders',
        Array.from({ length: 120 }, (_, n) => order(n)),
    );
    await send('oddities', [
        { key: markup, value: markup, headers: { [markup]: markup } },
        { value: exactJson },
        { value: Buffer.from([0, 255, 65, 66]) },
        { key: 'gone', value: null },
        { value: '' },
        { value: 'a\u202eb\u001b[31m' },
        { value: `${'ü'.repeat(100_000)}the end` },
    ]);

    await commit(kafka, 'billing', 'orders', [100]);
    await commit(kafka, oddGroup, 'orders', [115]);
    await Promise.all(Array.from({ length: 55 }, (_, i) => commit(kafka, `idle-${String(i).padStart(2, '0')}`, 'oddities', [7])));

    const consumer = await connected(
        cluster.kafka({ clientId: markup }).consumer({ groupId: 'watchers', sessionTimeout: 120_000, rebalanceTimeout: 120_000 }),
    );
    await consumer.subscribe({ topic: 'clicks', fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    return { kafka, admin, send };
}
