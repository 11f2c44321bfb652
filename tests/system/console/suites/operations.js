import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openTab } from '../browser.js';
import { check, click, column, hasColumn, sees, withhold } from '../checks.js';
import { Cluster, connected, eventually, producerOf } from '../cluster.js';
import { longTopic } from '../data.js';
import { isPresentable } from './looks.js';

const widePartitions = 2000;

/** A browser without windows hides no tab, so this sends the page the events. */
function switchTabAndBack(tab) {
    return tab.evaluate(() => {
        for (const value of [true, false]) {
            Object.defineProperty(document, 'hidden', { value, configurable: true });
            document.dispatchEvent(new Event('visibilitychange'));
        }
    });
}

/** Backups, the balancer and a topic with thousands of partitions, on a broker that has an object store. */
export async function operations({ browser, executable }) {
    const bucket = mkdtempSync(join(tmpdir(), 'raftlog-bucket-'));
    process.on('exit', () => rmSync(bucket, { recursive: true, force: true, maxRetries: 5 }));
    const cluster = await Cluster.start(executable, 1, { 'tiering.url': pathToFileURL(bucket), 'cluster.balancer.enabled': true });
    const tab = await openTab(browser, cluster.origin());
    const [admin, producer] = [await connected(cluster.kafka().admin()), await producerOf(cluster.kafka())];
    await admin.createTopics({ topics: [{ topic: longTopic, numPartitions: 1 }] });
    await producer.send({ topic: longTopic, messages: [{ value: 'kept' }] });

    await check("the balancer's page shows its state and settings", tab, async () => {
        await tab.go('balancer');
        await eventually(async () => {
            const { state, detail } = await (await fetch(`${cluster.origin()}/api/v1/balancer`)).json();
            const shown = await tab.locator('.card:has(.verdict) :is(.state, p)').allInnerTexts();
            assert.deepEqual([shown[0].toLowerCase(), shown[1]], [state, detail]);
            assert.notEqual(state, 'off');
        });
        await sees(tab, /Broker down timeout\s*15 min/);
        await hasColumn(tab, 'Brokers', 'Replicas', ['1']);
        await isPresentable(tab);
    });

    await check('a long topic name does not hide its partition number', tab, async () => {
        await tab.go('disks');
        const name = tab.locator('.partition');
        assert.match(await name.innerText(), /-0$/);
        assert.ok(await name.evaluate((box) => box.scrollWidth <= box.clientWidth));
    });

    await check('a backup is intact until an object is lost', tab, async () => {
        const headers = { 'Content-Type': 'application/json' };
        const { id } = await (await fetch(`${cluster.origin()}/api/v1/backups`, { method: 'POST', headers, body: '{}' })).json();
        await tab.go('backups');
        await hasColumn(tab, 'Backups', 'Notes', ['This cluster']);
        assert.equal(await tab.getByText('no backup of this cluster').count(), 0);
        await isPresentable(tab);
        await click(tab, id, 'link');
        await sees(tab, 'Intact');
        await hasColumn(tab, 'Partitions', 'End offset', ['1']);
        await hasColumn(tab, 'Partitions', 'Lag at restore point', ['0']);
        await sees(tab, 'neither in the backup nor counted here');

        for (const file of readdirSync(bucket, { recursive: true }).filter((name) => name.endsWith('.log'))) rmSync(join(bucket, file));
        const respond = await withhold(tab, /v1\/backups\/./, { cause: () => click(tab, 'Refresh') });
        await sees(tab, 'Reading…');
        await switchTabAndBack(tab);
        await respond();
        await sees(tab, '1 problem');
        assert.match((await column(tab, 'Partitions', 'Problem'))[0], /missing/);
        await isPresentable(tab);
    });

    await check("a store without this cluster's backup is a warning, even beside other backups", tab, async () => {
        const [own] = (await (await fetch(`${cluster.origin()}/api/v1/backups`)).json()).items;
        for (const items of [[], [{ ...own, isOwn: false }]]) {
            await tab.route(/v1\/backups$/, (route) => route.fulfill({ json: { items } }), { times: 1 });
            await tab.go('backups');
            await sees(tab, 'lists no backup of this cluster');
        }
    });

    await check('a needed folder without metadata is marked', tab, async () => {
        const items = [{ id: 'source', time: 0, isOwn: false, isSource: true, topics: null, neededBy: ['own'] }];
        await tab.route(/v1\/backups$/, (route) => route.fulfill({ json: { items } }), { times: 1 });
        await tab.go('backups');
        await sees(tab, 'Its metadata is missing');
    });

    await check('a failed advisory check is a warning, and only a required one makes a broker not ready', tab, async () => {
        for (const [isAdvisory, state] of [
            [true, 'Up, 1 warning'],
            [false, 'Not ready'],
        ]) {
            const json = await (await fetch(`${cluster.origin()}/api/v1/brokers`)).json();
            json.items[0].checks.forEach((one) => (one.isPassed = true));
            json.items[0].checks.find((one) => one.isAdvisory === isAdvisory).isPassed = false;
            await tab.route(/v1\/brokers$/, (route) => route.fulfill({ json }));
            await tab.go('brokers');
            await hasColumn(tab, 'Brokers', 'State', [state]);
            await tab.unroute(/v1\/brokers$/);
        }
    });

    await check(`a topic with ${widePartitions} partitions shows its newest records, and is searched completely`, tab, async () => {
        const configEntries = [{ name: 'remote.storage.enable', value: 'false' }];
        await eventually(() =>
            admin.createTopics({ topics: [{ topic: 'wide', numPartitions: widePartitions, configEntries }], waitForLeaders: false }),
        );
        const start = Date.now() - widePartitions;
        const messages = Array.from({ length: widePartitions }, (_, n) => ({
            partition: n,
            value: `<${n}>`,
            timestamp: String(start + n),
        }));
        await eventually(() => producer.send({ topic: 'wide', messages }));
        const newest = (skipped) => Array.from({ length: 50 }, (_, i) => String(widePartitions - 1 - skipped - i));
        await tab.go('topics/wide');
        await hasColumn(tab, 'Records', 'Partition', newest(0));
        await click(tab, 'Next');
        await hasColumn(tab, 'Records', 'Partition', newest(50));
        await tab.go(`topics/wide?q=${encodeURIComponent('<3>')}`);
        await eventually(async () => {
            await tab.locator('rl-records .card[aria-busy=false] .pager').waitFor();
            if (await tab.getByText('No matches yet').isVisible()) await click(tab, 'Next');
            assert.deepEqual(await tab.locator('rl-records tbody code').allInnerTexts(), ['<3>']);
        });
        await tab.go('topics/wide/partitions');
        await sees(tab, '1–50 of 2,000');
    });

    await check('an export that has deferred partitions reports that it lacks newer records', tab, async () => {
        const start = Date.now() + 1;
        const messages = Array.from({ length: 300 }, (_, partition) => ({
            partition,
            value: 'later',
            timestamp: String(start + partition),
        }));
        await producer.send({ topic: 'wide', messages });
        await tab.go('topics/wide');
        await click(tab, 'Export');
        await tab.getByLabel('Records, at most').fill('300');
        await Promise.all([tab.waitForEvent('download'), click(tab.getByRole('dialog'), 'Export')]);
        await sees(tab, 'these are not the newest records');
    });
    await tab.close();
    await cluster.crash(1);
}
