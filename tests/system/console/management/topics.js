import assert from 'node:assert/strict';
import kafkajs from 'kafkajs';
import { check, click, hasColumn, sees } from '../checks.js';
import { commit, connected, eventually } from '../cluster.js';
import { oddGroup } from '../data.js';
import { act, fill, inspect, submit, submitButton, values } from './scene.js';

/** Each change is verified through the Kafka protocol. */
export async function topics({ tab, admin, create, send }) {
    await create('orders', values(30));
    const hasRetention = (expected) =>
        eventually(async () => {
            const resource = { type: kafkajs.ConfigResourceTypes.TOPIC, name: 'orders', configNames: ['retention.ms'] };
            assert.equal((await admin.describeConfigs({ resources: [resource] })).resources[0].configEntries[0].configValue, expected);
        });

    const configs = async () => {
        await tab.go('topics/orders/configs?q=retention');
        await sees(tab, 'User:root');
        await act(tab, 'Edit retention.ms', { value: 'soon' });
        await sees(tab.getByRole('alert'), /soon/);
        await fill(tab, { value: '86400000' });
        await sees(tab.getByRole('dialog'), 'This value means 1 d.');
        await fill(tab, { value: '48h' });
        await inspect(tab, 'edit-config');
        await submit(tab);
        await sees(tab, /^This topic$/);
        await hasRetention('172800000');
        await inspect(tab, 'configs');
        await act(tab, 'Reset retention.ms');
        await sees(tab, 'Reset retention.ms to its default.');
        await hasRetention('604800000');
    };
    await check('a topic config is edited and reset', tab, configs, /status of 400/);

    const trim = async () => {
        await tab.go('topics/orders');
        await click(tab, 'Trim');
        await fill(tab, { time: '2001-02-03T04:05' });
        await sees(tab, 'There are no such records');
        await fill(tab, { before: 'offset', offset: '300' });
        await sees(tab, 'Specify an offset up to 30');
        await fill(tab, { offset: '10' });
        await hasColumn(tab, 'Preview', 'Kept', ['20']);
        await fill(tab, { before: 'end' });
        await sees(tab, '30 records will be deleted');
        assert.ok(await submitButton(tab).isDisabled());
        await send('orders', [{ value: 'after the preview' }]);
        await fill(tab, { confirmation: 'orders' });
        await inspect(tab, 'trim');
        await submit(tab);
        await sees(tab, 'Deleted 30 records.');
        await hasColumn(tab, 'Records', 'Value', ['after the preview']);
        assert.equal((await admin.fetchTopicOffsets('orders'))[0].low, '30');
    };
    await check('a trim needs the typed name, and deletes exactly the previewed records', tab, trim, /status of 400/);

    await check('partitions are added', tab, async () => {
        await tab.go('topics/orders/partitions');
        await act(tab, 'Add partitions', { count: '3' });
        await hasColumn(tab, 'Partitions', 'Partition', ['0', '1', '2']);
        await eventually(async () => assert.equal((await admin.fetchTopicMetadata({ topics: ['orders'] })).topics[0].partitions.length, 3));
        await inspect(tab, 'partitions');
    });

    const deletion = async () => {
        await create('obsolete', values(2));
        await tab.go('topics/obsolete');
        await click(tab, 'Delete');
        await fill(tab, { confirmation: 'obsolet' });
        await tab.keyboard.press('Enter');
        await inspect(tab, 'delete-topic');
        assert.ok((await admin.listTopics()).includes('obsolete'));
        await submit(tab, { confirmation: 'obsolete' });
        await sees(tab.locator('rl-topics'), 'Deleted the topic obsolete.');
        await eventually(async () => assert.ok(!(await admin.listTopics()).includes('obsolete')));
        await tab.go('events?kind=audit&q=obsolete');
        await sees(tab, /User:root .*DeleteTopics topic obsolete/);
    };
    await check('a topic is deleted only after its name is typed, and the audit log names the user', tab, deletion, /status of 404/);
}

export async function groups({ tab, kafka, admin, create }) {
    for (const topic of ['invoices', 'legacy']) {
        await create(topic, values(20));
        await commit(kafka, oddGroup, topic, [17]);
    }

    const active = async () => {
        const consumer = await connected(
            kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 500, sessionTimeout: 120_000, rebalanceTimeout: 120_000 }),
        );
        await consumer.subscribe({ topic: 'invoices', fromBeginning: true });
        await consumer.run({ eachMessage: async () => {} });
        await tab.go('groups/billing');
        await act(tab, 'Delete', { confirmation: 'billing' });
        await sees(tab.getByRole('alert'), 'Stop its consumers first');
        await consumer.disconnect();
    };
    await check('a group with members is not deleted', tab, active, /status of 409/);

    await check('__consumer_offsets is decoded and searched as JSON, or shown raw', tab, async () => {
        await tab.go('topics/__consumer_offsets');
        await sees(tab, '"type":"GroupMetadata"');
        await click(tab, 'Offset 1 of partition 0');
        await sees(tab.locator('rl-record'), '"offset": 17');
        await inspect(tab, 'consumer-offsets');
        assert.equal(await tab.locator('#injected').count(), 0);
        await tab.getByLabel('Raw bytes').check();
        await sees(tab.locator('rl-record'), /000000\s+00 01/);
        await tab.go(`topics/__consumer_offsets?q=${encodeURIComponent('"offset":17')}`);
        await hasColumn(tab, 'Records', 'Offset', ['1', '0']);
    });

    const deletion = async () => {
        await tab.go(`groups/${encodeURIComponent(oddGroup)}`);
        await act(tab, 'Delete offsets', { topic: 'legacy', confirmation: 'legacy' });
        await hasColumn(tab, 'Offsets', 'Committed', ['17']);
        await sees(tab.getByRole('table'), 'invoices');
        await act(tab, 'Delete', { confirmation: oddGroup });
        await sees(tab.locator('rl-groups'), `Deleted the group ${oddGroup}.`);
        assert.deepEqual(await admin.fetchOffsets({ groupId: oddGroup }), []);
    };
    await check("a group's offsets in one topic are deleted, and then the group", tab, deletion, /status of 404/);
}
