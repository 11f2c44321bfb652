// Every page and every write of the console, as a user meets them. Nothing here is held to a time.
import { resolve } from 'node:path';
import { launch, openTab } from './browser.js';
import { finish } from './checks.js';
import { Cluster } from './cluster.js';
import { fill } from './data.js';
import { explain } from './suites/explain.js';
import { looks } from './suites/looks.js';
import { mirrors } from './suites/mirrors.js';
import { operations } from './suites/operations.js';
import { firstSteps, pages } from './suites/pages.js';
import { queues } from './suites/queues.js';
import { records } from './suites/records.js';
import { resend } from './suites/resend.js';
import { schemas } from './suites/schemas.js';
import { shell } from './suites/shell.js';
import { permissions, trouble } from './suites/trouble.js';
import { writes } from './suites/writes.js';

const executable = resolve(process.argv[2]);
const settings = {
    // On a busy machine no leader is to change but where a check kills one.
    'cluster.electionTimeout': '1500ms',
    'groups.offsets.topic.num.partitions': 3,
    'transactions.transaction.state.log.num.partitions': 1,
    'groups.group.initial.rebalance.delay.ms': 0,
};
const [cluster, browser] = await Promise.all([Cluster.start(executable, 3, settings), launch()]);
const tab = await openTab(browser, cluster.origin());

await firstSteps({ cluster, tab });
const scene = { cluster, browser, tab, executable, ...(await fill(cluster)) };
for (const suite of [pages, records, writes, explain, shell, looks, queues, resend, permissions, trouble]) await suite(scene);
await schemas(scene);
await operations(scene);
await mirrors(scene);
await browser.close();
finish();
