import assert from 'node:assert/strict';
import { check, click, column, hasColumn, sees, seesHealth } from '../checks.js';
import { commit, eventually, producerOf } from '../cluster.js';
import { longTopic } from '../data.js';

export async function firstSteps({ cluster, tab }) {
    await check('a new user sees a produce command, then the first record', tab, async () => {
        await tab.goto(cluster.origin());
        await sees(tab, `echo hello | raftlog -b ${cluster.address()} produce greetings`);
        const producer = await producerOf(cluster.kafka());
        await eventually(() => producer.send({ topic: 'greetings', messages: [{ value: 'hello' }] }));
        await click(tab.getByRole('table', { name: 'Topics' }), 'greetings', 'link');
        await hasColumn(tab, 'Records', 'Value', ['hello']);
    });
}

export async function pages({ tab, kafka, admin, send }) {
    const brokers = ['Broker 1', 'Broker 2', 'Broker 3'];

    await check('overview: health, and traffic as it happens', tab, async () => {
        await tab.go('');
        await seesHealth(tab);
        await eventually(async () => {
            await send('clicks', [{ value: 'click' }]);
            for (const chart of ['Throughput', 'Records', 'Latency']) {
                assert.match(await tab.locator(`rl-chart[label=${chart}] strong`).first().innerText(), /[1-9]/);
            }
            assert.equal(await tab.locator('rl-chart canvas').count(), 3);
        });
    });

    await check('brokers: all are up, one is the controller, each has checks and configs', tab, async () => {
        await click(tab, 'Brokers', 'link');
        await hasColumn(tab, 'Brokers', 'State', ['Up', 'Up', 'Up']);
        assert.equal(await tab.getByText('Controller', { exact: true }).count(), 1);
        await click(tab, 'Broker 2', 'link');
        await sees(tab.getByRole('table', { name: 'Checks' }), 'Passed');
        await click(tab, 'Configs', 'link');
        await tab.getByRole('searchbox').fill('node.id');
        await hasColumn(tab, 'Configs', 'Value', ['2']);
    });

    await check('topics: searched and sorted, and a link shows the same', tab, async () => {
        await tab.go('topics');
        await hasColumn(tab, 'Topics', 'Topic', ['clicks', 'greetings', longTopic, 'oddities', 'orders']);
        await tab.getByRole('searchbox').pressSequentially('ES');
        await hasColumn(tab, 'Topics', 'Topic', ['oddities']);
        await tab.getByRole('searchbox').fill('d');
        await click(tab, 'Records');
        await tab.waitForURL(/sort=-records/);
        await tab.reload();
        await hasColumn(tab, 'Topics', 'Records', ['120', '7']);
        await tab.getByRole('searchbox').fill('__');
        await sees(tab, 'No topic matches');
        await tab.getByLabel('Internal topics').check();
        await sees(tab, '__consumer_offsets');
    });

    await check("a topic: replica placement matches the leaders in Kafka's metadata", tab, async () => {
        await tab.go('topics/clicks/partitions');
        await eventually(async () => {
            const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: ['clicks'] })).topics;
            const drawn = await tab.locator('.placement .leader').evaluateAll((all) => all.map((one) => one.ariaLabel.split(':')[0]));
            assert.deepEqual(drawn.sort(), partitions.map((one) => `Partition ${one.partitionId} on broker ${one.leader}`).sort());
        });
        assert.equal(await tab.locator('.placement [role=img]').count(), 18);
        await click(tab, 'Partition');
        await hasColumn(tab, 'Partitions', 'Partition', ['5', '4', '3', '2', '1', '0']);
    });

    await check('a topic: its configs show their sources, and its groups are listed', tab, async () => {
        await tab.go('topics/orders/configs?set=1');
        await hasColumn(tab, 'Configs', 'Value', ['86400000 1 d']);
        await hasColumn(tab, 'Configs', 'Source', ['This topic']);
        await click(tab.locator('.tabs'), 'Groups', 'link');
        await hasColumn(tab, 'Groups', 'Lag in all topics', ['5', '20']);
    });

    await check('groups: page by page, by state, by lag', tab, async () => {
        await tab.go('groups');
        await sees(tab, '58 groups');
        await click(tab, 'Next');
        await sees(tab, 'watchers');
        assert.equal((await column(tab, 'Groups', 'Group')).length, 8);
        await click(tab, 'Previous');
        await sees(tab, 'billing');
        await tab.getByLabel('State').selectOption('Stable');
        await hasColumn(tab, 'Groups', 'Group', ['watchers']);
        await tab.getByLabel('State').selectOption('Empty');
        await click(tab, 'Lag');
        await eventually(async () => assert.deepEqual((await column(tab, 'Groups', 'Lag')).slice(0, 3), ['20', '5', '0']));
    });

    await check('a group: its lag over time, and the records that it reads next', tab, async () => {
        await tab.go('groups/billing');
        await hasColumn(tab, 'Offsets', 'Lag', ['20']);
        await commit(kafka, 'billing', 'orders', [110]);
        await hasColumn(tab, 'Offsets', 'Lag', ['10']);
        await eventually(async () => {
            await tab.getByRole('img', { name: 'Lag over time' }).press('ArrowLeft');
            assert.equal(await tab.locator('rl-chart strong').innerText(), '20');
        });
        await click(tab, 'orders-0', 'link');
        await hasColumn(
            tab,
            'Records',
            'Key',
            Array.from({ length: 10 }, (_, i) => `order-${110 + i}`),
        );
    });

    await check('Raft: the metadata group, followers, elections, partitions', tab, async () => {
        await tab.go('raft?q=orders');
        await hasColumn(tab, 'Members of the metadata group', 'Member', brokers);
        await eventually(async () =>
            assert.deepEqual((await column(tab, 'Members of the metadata group', 'Role')).sort(), ['Follower', 'Follower', 'Leader']),
        );
        await hasColumn(tab, 'Follower lag', 'Follower', brokers);
        await hasColumn(tab, 'Elections', 'Candidate', brokers);
        await hasColumn(tab, 'Partitions', 'Partition', ['orders-0']);
        await tab.getByRole('searchbox').fill('');
        await tab.getByLabel('Only unhealthy').check();
        await sees(tab, 'No unhealthy partitions');
    });

    await check('disks: free space, holders and largest partitions', tab, async () => {
        await tab.go('disks');
        await eventually(async () => assert.equal(await tab.getByText('free of').count(), 3));
        await sees(tab.getByRole('table', { name: 'Largest partitions of broker 3' }), 'oddities-0');
        const holders = tab.getByRole('table', { name: 'Holders of broker 3' });
        await holders.getByText('records of oddities', { exact: true }).click();
        await sees(holders, 'topic trim oddities --before end');
    });

    await check("events: a topic's creation is listed once, and routine events only if their kind is selected", tab, async () => {
        await tab.go('events?q=topic oddities');
        await sees(tab, 'Created topic oddities');
        assert.equal((await column(tab, 'Events', 'Level')).filter((level) => level === 'Info').length, 1);
        await tab.getByLabel('Kind').selectOption('audit');
        await sees(tab.getByRole('table', { name: 'Events' }), /CreateTopics topic oddities/);
        await tab.go('events?q=connected at');
        await sees(tab, 'No event matches');
        await tab.getByLabel('Kind').selectOption('cluster');
        await sees(tab.getByRole('table', { name: 'Events' }), /connected at/);
    });

    const notFound = async () => {
        for (const address of ['topics/nothing', 'groups/nobody', 'brokers/9', 'groups/%']) {
            await tab.go(address);
            await sees(tab, 'Not found');
        }
    };
    await check('unknown topics, groups and brokers show Not found', tab, notFound, /status of 404/);
}
