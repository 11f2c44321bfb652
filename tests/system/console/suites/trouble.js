import assert from 'node:assert/strict';
import kafkajs from 'kafkajs';
import { openTab } from '../browser.js';
import { check, click, hasColumn, sees, seesHealth } from '../checks.js';
import { Cluster, connected, eventually } from '../cluster.js';
import { isPresentable } from './looks.js';

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajs;

export async function permissions({ browser, executable }) {
    const [username, password] = ['root', 'a password for this test'];
    const cluster = await Cluster.start(executable, 1, {
        'listeners.0.security': 'saslPlaintext',
        'security.administrator.name': username,
        'security.administrator.password': password,
        'security.authorizer': 'acl',
        'admin.anonymous': true,
    });
    const admin = await connected(cluster.kafka({ sasl: { mechanism: 'scram-sha-256', username, password } }).admin());
    await admin.createTopics({ topics: [{ topic: 'secrets' }] });
    const allow = (resourceType, resourceName) => ({
        resourceType,
        resourceName,
        resourcePatternType: ResourcePatternTypes.LITERAL,
        principal: 'User:ANONYMOUS',
        host: '*',
        operation: AclOperationTypes.DESCRIBE,
        permissionType: AclPermissionTypes.ALLOW,
    });

    const tab = await openTab(browser, cluster.origin());
    const steps = async () => {
        await admin.createAcls({ acl: [allow(AclResourceTypes.CLUSTER, 'kafka-cluster')] });
        for (const page of ['topics', 'groups']) {
            await tab.go(page);
            await sees(tab, `only the ${page} that you are authorized to describe`);
        }
        await admin.createAcls({ acl: [allow(AclResourceTypes.TOPIC, 'secrets')] });
        await tab.go('topics/secrets');
        await sees(tab, 'per replica');
        await sees(tab.locator('rl-records'), 'Not authorized');
        await click(tab, 'Produce a record');
        await click(tab.getByRole('dialog'), 'Produce');
        await sees(tab.getByRole('alert'), /Write|Alter/);
    };
    await check('a user with only Describe ACLs sees authorization errors', tab, steps, /status of 403/);
    await tab.close();

    await admin.deleteAcls({ filters: [allow(AclResourceTypes.CLUSTER, 'kafka-cluster')] });
    const own = await openTab(browser, cluster.origin(), { httpCredentials: { username, password } });
    await check('ACLs of the authenticated user apply', own, async () => {
        await own.go('topics/secrets');
        await sees(own, `User:${username}`);
        await sees(own, 'No records yet');
    });
    await own.close();
    await cluster.crash(1);
}

export async function trouble({ tab, cluster }) {
    await check('a broker dies: health, brokers and replicas show it, and responses are marked incomplete', tab, async () => {
        await tab.go('');
        await seesHealth(tab);
        await cluster.crash(3);
        await sees(tab, /The cluster is (degraded|in a critical state)/);
        await tab.getByText('Down or unreachable: broker 3').click();
        await sees(tab.locator('.health details[open]'), /Broker 3 is down.*Start the broker/s);
        await tab.locator('.health summary', { hasText: 'not in sync' }).click();
        await sees(tab.locator('.health'), /: raftlog -b \S+ explain partition [a-z]/);
        await isPresentable(tab);
        await tab.go('disks');
        await sees(tab, /Incomplete data.*Broker 3/s);
        await tab.go('brokers');
        await hasColumn(tab, 'Brokers', 'State', ['Up', 'Up', 'Down']);
        await tab.go('topics/clicks/partitions');
        await eventually(async () => assert.equal(await tab.getByRole('img', { name: /on broker 3: follower, offline/ }).count(), 12));
        await isPresentable(tab);
        await tab.go('raft');
        await sees(tab.locator('.timeline'), /Broker [12] leads/);
        await tab.go('topics?q=absent');
        await sees(tab, 'No topic matches');
    });

    const noMajority = async () => {
        await cluster.crash(2);
        await tab.go('');
        await eventually(async () =>
            assert.match(
                (await tab.locator('.health summary').allInnerTexts()).join('|'),
                /^Down or unreachable: brokers 2 and 3\|No controller is available\|\d+ partitions .*no leader/,
            ),
        );
        await sees(tab, /Brokers up\s*1\s*of 3/);
        await isPresentable(tab);
        await tab.go('topics');
        await sees(tab, 'No leader: 6');
        await sees(tab, 'its metadata may be stale');
    };
    await check('a second broker dies: the banner has one line for each cause, and topics have no leader', tab, noMajority);

    await check('without a majority, no list or count is shown as empty', tab, async () => {
        const lists = {
            'groups?q=absent': 'Groups',
            'topics?q=absent': 'Topics',
            'topics/clicks/groups?q=absent': 'Groups',
            'events?q=absent': 'Events',
            'raft?q=absent': 'Partitions',
            transactions: 'Transactions',
            reassignments: 'Reassignments',
            users: 'Users',
            acls: 'ACLs',
            quotas: 'Quotas',
        };
        for (const [address, label] of Object.entries(lists)) {
            await tab.go(address);
            await sees(tab, `${label} are unknown`);
        }
        await tab.go('');
        await sees(tab.locator('.figures'), /Topics\s*≥ \d+\s*Groups\s*(–|≥ \d+)/);
        await tab.go('disks');
        await eventually(async () => assert.equal(await tab.getByText('Disk usage is unknown').count(), 2));
        await tab.go('balancer');
        await sees(tab, 'The controller did not respond');
        await sees(tab.locator('.figures'), /Reassignments\s*–/);
        await isPresentable(tab);
    });
    await cluster.startBroker(2);

    const stale = async () => {
        await tab.go('brokers/2/configs?q=log.retention.ms');
        await sees(tab, 'log.retention.ms');
        await tab.route(/2\/configs/, (route) => route.fulfill({ status: 503, json: { detail: 'Broker 2 does not answer.' } }));
        await sees(tab, /As of \d\d:\d\d.*Broker 2 does not answer/s);
        await tab.unroute(/2\/configs/);
    };
    await check('stale configs show their timestamp', tab, stale, /status of 503/);

    const away = async () => {
        await cluster.startBroker(3);
        await tab.go('topics');
        await sees(tab, 'oddities');
        await cluster.crash(1);
        await sees(tab.getByRole('alert'), /The broker is not responding.*as of \d\d:\d\d/s);
        await sees(tab, 'oddities');
        await cluster.startBroker(1);
        await tab.getByRole('alert').waitFor({ state: 'detached' });
        await click(tab, 'Overview', 'link');
        await seesHealth(tab);
    };
    await check("the console's own broker restarts: the page reports the outage, keeps its data, and recovers", tab, away, /net::ERR_/);
}
