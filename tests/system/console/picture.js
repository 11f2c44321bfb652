// Makes docs/operating/console.png: the overview of three brokers after a minute of a small shop's traffic.
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { launch, openTab, settled } from './browser.js';
import { Cluster, commit, connected, eventually, producerOf } from './cluster.js';

/** By name: partitions, records in a round, and the group that reads them. */
const shop = {
    clicks: [12, 60, 'recommendations'],
    orders: [6, 24, 'fulfilment'],
    payments: [6, 14, 'fraud-check'],
    inventory: [3, 8],
    shipments: [3, 4],
};

const cluster = await Cluster.start(resolve(process.argv[2]), 3, { 'groups.offsets.topic.num.partitions': 6 });
const kafka = cluster.kafka();
const [admin, producer] = await Promise.all([connected(kafka.admin()), producerOf(kafka)]);
for (const [topic, [numPartitions, , groupId]] of Object.entries(shop)) {
    await eventually(() => admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor: 3 }] }));
    if (!groupId) continue;
    const consumer = await connected(kafka.consumer({ groupId }));
    await consumer.subscribe({ topic, fromBeginning: true });
    void consumer.run({ eachBatch: () => pause(200) });
}
await commit(kafka, 'stock-report', 'inventory', [0, 0, 0]);
await commit(kafka, 'tracking-mails', 'shipments', [0, 0, 0]);

const tab = await openTab(await launch(), cluster.origin(), {
    viewport: { width: 1360, height: 935 },
    deviceScaleFactor: 1.25,
    timezoneId: 'UTC',
});
let id = 0;
const record = () => ({
    key: `customer-${++id % 997}`,
    value: JSON.stringify({ id, items: Array.from({ length: 12 }, (_, i) => ({ sku: `sku-${(id * i) % 5000}`, count: i })) }),
});
for (const started = Date.now(); Date.now() - started < 68_000; await pause(100)) {
    const seconds = (Date.now() - started) / 1000;
    if (seconds > 6 && !tab.url().startsWith('http')) await tab.go('');
    const wave = 1 + 0.35 * Math.sin(seconds / 6) + 0.15 * Math.sin(seconds / 2.3);
    const topicMessages = Object.entries(shop).map(([topic, [, records]]) => ({
        topic,
        messages: Array.from({ length: records * wave }, record),
    }));
    await eventually(() => producer.sendBatch({ topicMessages }));
}
await settled(tab);
await tab.screenshot({ path: resolve(import.meta.dirname, '../../../docs/operating/console.png') });
process.exit(0);
