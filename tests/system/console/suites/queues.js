import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { check, click, sees } from '../checks.js';
import { eventually } from '../cluster.js';
import { isPresentable } from './looks.js';

/** AlterShareGroupOffsets, which kafkajs lacks: creates the share group `mailers` at offset 20 of orders-0. */
const creation = '\0\0\0\x2b\0\x5b\0\0\0\0\0\x01\0\0\0\x08mailers\x02\x07orders\x02\0\0\0\0\0\0\0\0\0\0\0\x14\0\0\0';

export async function queues({ tab, cluster }) {
    const group = `${cluster.origin()}/api/v1/groups/mailers`;

    await check('queues: a share group shows its backlog, and its offsets can be reset', tab, async () => {
        await eventually(async () => {
            for (const broker of [1, 2, 3]) {
                const socket = connect(Number(cluster.address(broker).split(':')[1]), '127.0.0.1');
                socket.write(creation, 'latin1');
                await once(socket, 'data');
                socket.destroy();
            }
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
}
