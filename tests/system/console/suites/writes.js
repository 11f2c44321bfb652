import assert from 'node:assert/strict';
import kafkajs from 'kafkajs';
import { check, click, hasColumn, sees, withhold } from '../checks.js';
import { commit, connected, eventually } from '../cluster.js';

/** What the console says it has done is looked up through Kafka's protocol. */
export async function writes({ tab, kafka, admin, send }) {
    const dialog = tab.getByRole('dialog');
    const fill = async (fields) => {
        for (const [name, text] of Object.entries(fields)) await dialog.locator(`[name=${name}]`).fill(text);
    };
    const committed = async () => (await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] }))[0].partitions[0].offset;

    const create = async () => {
        await tab.go('topics');
        await click(tab, 'Create a topic');
        await fill({ name: 'orders', partitions: '2', replicas: '3', configs: '\ncleanup.policy compact' });
        await click(dialog, 'Create');
        await sees(dialog, 'Line 2 of the configs');
        await fill({ configs: 'cleanup.policy = compact\n' });
        await click(dialog, 'Create');
        await sees(dialog, /exists/);
        await fill({ name: 'prices' });
        await tab.keyboard.press('Enter');
        await sees(tab, /echo hello \| raftlog -b \S+ produce prices/);

        await eventually(async () => {
            const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: ['prices'] })).topics;
            assert.deepEqual(
                partitions.map((one) => one.replicas.length),
                [3, 3],
            );
            const { resources } = await admin.describeConfigs({
                resources: [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: 'prices', configNames: ['cleanup.policy'] }],
            });
            assert.equal(resources[0].configEntries[0].configValue, 'compact');
        });
    };
    await check('a topic is created, after validation errors are shown', tab, create, /status of 40[49]/);

    await check('a record is produced, and a consumer gets it as it was typed', tab, async () => {
        await tab.go('topics/prices');
        await sees(tab, /^Healthy$/);
        await click(tab, 'Produce a record');
        await fill({ value: '{"€": 3}\n', key: 'tea', partition: '1', headers: 'source=a=b' });
        await click(dialog, 'Produce');
        await sees(tab, 'Produced to partition 1 at offset 0.');
        await click(tab, 'Show it', 'link');
        await sees(tab.locator('rl-record'), 'a=b');

        const consumer = await connected(kafka.consumer({ groupId: 'checker', maxWaitTimeInMs: 100 }));
        await consumer.subscribe({ topic: 'prices', fromBeginning: true });
        const read = [];
        await consumer.run({
            eachMessage: async ({ message }) => read.push([message.key, message.value, message.headers.source].map(String)),
        });
        await eventually(() => assert.deepEqual(read, [['tea', '{"€": 3}\n', 'a=b']]));
        await consumer.disconnect();
    });

    await check('offsets: the preview shows the effect, and only the reset applies it', tab, async () => {
        await commit(kafka, 'billing', 'orders', [100]);
        await tab.go('groups/billing');
        await click(tab, 'Reset offsets');
        await sees(dialog, '100 records will be read again.');
        await dialog.locator('[name=to]').selectOption('end');
        await sees(dialog, '20 records will be skipped.');
        await dialog.locator('[name=to]').selectOption('shift');
        await fill({ value: '-30', partitions: 'first' });
        await sees(dialog, "'first' is not a partition number");
        await fill({ partitions: '0' });
        await hasColumn(tab, 'Preview', 'Offset', ['100 → 70']);
        assert.equal(await committed(), '100');

        // What was sent cannot be cancelled, and its receipt is not lost.
        const release = await withhold(tab, /offsets$/, { cause: () => click(dialog, 'Reset') });
        await tab.keyboard.press('Escape');
        assert.ok(await dialog.getByRole('button', { name: 'Cancel' }).isDisabled());
        await release();
        await sees(tab, 'The offsets were reset. 30 records will be read again.');
        await hasColumn(tab, 'Offsets', 'Lag', ['50']);
        assert.equal(await committed(), '70');
    });

    const outdated = async () => {
        await commit(kafka, 'couriers', 'prices', [0, 0]);
        await tab.go('groups/couriers');
        await click(tab, 'Reset offsets');
        await dialog.locator('[name=to]').selectOption('end');
        await sees(dialog, '1 record will be skipped.');
        await send('prices', [{ key: 'tea', value: '4', partition: 1 }]);
        await click(dialog, 'Reset');
        await hasColumn(tab, 'Offsets', 'Committed', ['0', '1']);

        await click(tab, 'Reset offsets');
        await sees(dialog, '1 record will be read again.');
        await commit(kafka, 'couriers', 'prices', [0, 2]);
        await click(dialog, 'Reset');
        await sees(dialog, 'has changed since the preview');
        await sees(dialog, '2 records will be read again.');
    };
    await check(
        'offsets: records produced after the preview are not skipped, and a stale preview is refreshed',
        tab,
        outdated,
        /status of 409/,
    );

    await check('offsets: the preview counts skipped records in partitions without a committed offset', tab, async () => {
        await commit(kafka, 'newcomers', 'prices', [0]);
        await tab.go('groups/newcomers');
        await click(tab, 'Reset offsets');
        await dialog.locator('[name=to]').selectOption('end');
        await sees(dialog, '2 records will not be read in partitions without a committed offset.');
    });

    await check('offsets: a blocked preview is retried automatically', tab, async () => {
        await tab.go('groups/billing');
        await tab.route(/offsets$/, (route) => route.fulfill({ json: { obstacle: 'Stop them first.', partitions: [] } }));
        await click(tab, 'Reset offsets');
        await sees(dialog, 'Stop them first.');
        await tab.unroute(/offsets$/);
        await sees(dialog, '70 records will be read again.');
        assert.ok(await dialog.getByRole('button', { name: 'Reset' }).isEnabled());
    });

    await check('without an authorizer, the ACL page says so and offers no change', tab, async () => {
        await tab.go('acls');
        await sees(tab, 'ACLs are disabled.');
        assert.equal(await tab.getByRole('button', { name: 'Create ACLs' }).count(), 0);
    });

    await check('offsets: an active group cannot be reset, and the preview says why', tab, async () => {
        await tab.go('groups/watchers');
        await click(tab, 'Reset offsets');
        await sees(dialog.locator('.notice'), /member/);
        assert.ok(await dialog.getByRole('button', { name: 'Reset' }).isDisabled());
    });
}
