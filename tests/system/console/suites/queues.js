import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { check, click, hasColumn, sees } from '../checks.js';
import { eventually } from '../cluster.js';
import { fill, inspect, submit } from '../management/scene.js';
import { isPresentable } from './looks.js';

/** AlterShareGroupOffsets, which kafkajs lacks: creates the share group `mailers` at offset 20 of orders-0. */
const creation = '\0\0\0\x2b\0\x5b\0\0\0\0\0\x01\0\0\0\x08mailers\x02\x07orders\x02\0\0\0\0\0\0\0\0\0\0\0\x14\0\0\0';

/** IncrementalAlterConfigs, because kafkajs has no group configs: gives `mailers` the dead-letter topic `dlq.mailers`. */
const deadLetterConfig =
    '\0\x2c\0\0\0\0\0\x01\0\0\0\0\0\x01\x20\0\x07mailers\0\0\0\x01\0\x21errors.deadletterqueue.topic.name\0\0\x0bdlq.mailers\0';

async function sendFrame(address, frame) {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
    socket.write(frame, 'latin1');
    await once(socket, 'data');
    socket.destroy();
}

export async function queues({ tab, cluster, admin, send }) {
    const group = `${cluster.origin()}/api/v1/groups/mailers`;

    await check('queues: a share group shows its backlog, and its offsets can be reset', tab, async () => {
        await eventually(async () => {
            for (const broker of [1, 2, 3]) await sendFrame(cluster.address(broker), creation);
            assert.equal((await (await fetch(group)).json()).positions[0].committedOffset, '20');
        });
        await tab.go('groups/mailers');
        await sees(tab, 'Pending dead letters');
        await sees(tab, 'orders-0');
        await isPresentable(tab);
        await click(tab, 'Explain the lag');
        await sees(tab.getByRole('dialog'), 'No member is assigned to partitions that have a backlog.');

        const body = JSON.stringify({ topic: 'orders', to: 'end' });
        await fetch(`${group}/offsets`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
        const { items } = await (await fetch(`${cluster.origin()}/api/v1/groups?limit=100`)).json();
        const { type, topics, lag } = items.find(({ id }) => id === 'mailers');
        assert.deepEqual([type, topics, lag], ['share', ['orders'], 0]);
    });

    await check('queues: dead letters are counted, sent back and discarded', tab, async () => {
        await admin.createTopics({ topics: [{ topic: 'dlq.mailers', numPartitions: 1, replicationFactor: 3 }], waitForLeaders: false });
        await sendFrame(cluster.address(1), `\0\0\0${String.fromCharCode(deadLetterConfig.length)}${deadLetterConfig}`);
        const letter = (reason, offset) => {
            const headers = Object.entries({ group: 'mailers', topic: 'orders', partition: '0', offset: `${offset}`, reason });
            return { value: `job ${offset}`, headers: Object.fromEntries(headers.map(([name, value]) => [`__dlq.errors.${name}`, value])) };
        };
        await send('dlq.mailers', ['timeout', 'invalid', 'timeout'].map(letter));
        await tab.go('queues');
        await hasColumn(tab, 'Queues', 'Queue', ['mailers']);
        await hasColumn(tab, 'Queues', 'Dead letters', ['3']);
        await inspect(tab, 'queues');

        await click(tab, 'Redrive mailers');
        await fill(tab, { reason: 'TIMEOUT' });
        await sees(tab, '2 dead letters will be sent back');
        await inspect(tab, 'redrive');
        await submit(tab);
        await sees(tab, 'Sent back 2 dead letters.');
        await hasColumn(tab, 'Queues', 'Unfinished', ['2']);

        await click(tab, 'mailers', 'link');
        await sees(tab, 'await a redrive');
        await inspect(tab, 'queue');
        await click(tab, 'Redrive');
        await fill(tab, { action: 'discard' });
        await sees(tab, '1 dead letter will be marked as finished');
        await submit(tab);
        await sees(tab, 'Discarded 1 dead letter.');
        const { lag, deadLetters } = await (await fetch(group)).json();
        assert.deepEqual([lag, deadLetters.waiting], [2, { min: 0, max: 0 }]);
    });
}
