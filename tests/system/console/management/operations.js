import assert from 'node:assert/strict';
import { check, click, hasColumn, sees } from '../checks.js';
import { eventually } from '../cluster.js';
import { act, inspect, openTransaction, submit, values } from './scene.js';

export async function transactions({ tab, kafka, create, send }) {
    await create('payments', values(1));

    await check('an open transaction is listed first; aborting it fences the producer and unblocks consumers', tab, async () => {
        await tab.go('transactions');
        await sees(tab, 'No transactions');
        await (await openTransaction(kafka, 'checkout', 'payments')).commit();
        const stuck = await openTransaction(kafka, 'refunds/eu', 'payments');
        await send('payments', [{ value: 'held back' }]);
        await hasColumn(tab, 'Transactions', 'State', ['Ongoing', 'Complete commit']);
        await hasColumn(tab, 'Transactions', 'Partitions', ['payments: 0', '']);
        await inspect(tab, 'transactions');
        await tab.getByRole('combobox', { name: 'State' }).selectOption('Ongoing');
        await act(tab, 'Abort refunds/eu');
        await sees(tab, 'Fenced the producer of refunds/eu');
        await sees(tab, 'No transaction is in this state');
        await assert.rejects(stuck.commit(), /epoch|fenced/i);
        await tab.go('topics/payments');
        await hasColumn(tab, 'Records', 'Value', ['held back', 'from checkout', 'record 0']);
    });
}

/** Reassignments, and the pages while one and then two brokers are down. It must be the last suite. */
export async function outage({ cluster, tab, viewer, kafka, admin, api, create }) {
    const on = (...brokers) => ({ replicaAssignment: brokers.map((broker, partition) => ({ partition, replicas: [broker] })) });
    await create('archive', values(500), on(2));
    await create('spread', values(4), on(1, 3));
    await (await openTransaction(kafka, 'archiver', 'archive')).commit();

    await check('a partition is reassigned from its row', tab, async () => {
        await tab.go('topics/archive/partitions');
        await act(tab, 'Reassign partition 0', { replicas: 'one' });
        await sees(tab, "'one' is not a broker id");
        await sees(tab, 'Currently on broker 2.');
        await inspect(tab, 'reassign');
        await submit(tab, { replicas: '1' });
        await eventually(async () =>
            assert.deepEqual((await admin.fetchTopicMetadata({ topics: ['archive'] })).topics[0].partitions[0].replicas, [1]),
        );
    });

    await cluster.crash(3);
    await eventually(async () => assert.equal((await api('brokers')).items[2].state, 'down'));
    const stalled = async () => {
        await tab.go('reassignments');
        await act(tab, 'Reassign a partition', { topic: 'archive', replicas: '1, 2, 3' });
        await sees(tab.getByRole('alert'), 'allow a replication factor change');
        await sees(tab, 'Currently on broker 1.');
        await tab.getByLabel('Allow a replication factor change').check();
        await submit(tab);
        await hasColumn(tab, 'Reassignments', 'Replicas', ['1 → 1, 2, 3']);
        await sees(tab, 'Broker 2 has caught up');
        await sees(tab, 'Waiting for broker 3');
        await inspect(tab, 'reassignments');
    };
    await check('a reassignment shows the progress of each new replica', tab, stalled, /status of 400/);

    const denied = async () => {
        await viewer.go('reassignments');
        await act(viewer, 'Roll back archive-0');
        await sees(viewer.getByRole('alert'), 'Alter on the cluster');
    };
    await check('without the ACL, a reassignment is not rolled back', viewer, denied, /status of 403/);

    await check('a stalled reassignment is rolled back', tab, async () => {
        await tab.go('reassignments');
        await act(tab, 'Roll back archive-0');
        await sees(tab, 'No reassignments in progress');
        assert.deepEqual(
            (await api('topics/archive')).partitions[0].replicas.map(({ broker }) => broker),
            [1],
        );
    });

    await check('an export fails while a partition is offline', tab, async () => {
        await tab.go('topics/spread');
        await act(tab, 'Export');
        await sees(tab.getByRole('dialog'), /records would be missing.*spread.1/);
    });

    await check('without a majority, lists are marked as stale or unknown, and a change fails clearly', tab, async () => {
        await cluster.crash(2);
        for (const address of ['acls', 'quotas', 'reassignments', 'transactions', 'users']) {
            await tab.go(address);
            await sees(tab, 'this list may be stale');
        }
        await act(tab, 'Delete viewer', { confirmation: 'viewer' });
        await sees(tab.getByRole('dialog'), 'Nothing was changed, because there is no controller');
        await inspect(tab, 'outage-users');
        await tab.go('transactions');
        await sees(tab, 'Transactions are unknown');
        await inspect(tab, 'outage-transactions');
    });
}
