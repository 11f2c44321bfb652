// What an open page costs brokers that have 1,000 topics and 10,000 groups, and what the console costs a broker while no page is open.
//
// A loaded broker's use of the processor varies by more than 1 % by itself, so runs with and without a page cannot be compared. Instead:
// 1. Every page is open while a producer runs, and the browser says how often it asks for which address.
// 2. Without the producer each address is asked for again, and the brokers' time is counted, less that of doing nothing.
// 3. A page costs the sum of its addresses, each times how often it is asked for.
// 4. As a check of that, two pages are opened alone, without the producer, and the brokers' time is counted directly.
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { launch, openTab, settled } from './browser.js';
import { Cluster, eventually, producerOf } from './cluster.js';
import { startLarge, topicAt } from './large.js';
import { during } from './processor.js';

const busy = topicAt(0);
const pages = [
    ...['overview', 'topics', 'topics?sort=-bytes', `topics/${busy}`, `topics/${busy}/groups`],
    ...['groups', 'groups?sort=-lag', 'groups/group-05000', 'brokers', 'raft', 'raft?sort=-lag', 'disks', 'events'],
];

/** Longer than a page ever pauses. */
const watchMs = 35_000;

/** Apart, because requests that follow each other at once find everything in the processor's caches. */
const [repeats, apartMs] = [20, 80];

/** Partitions that nobody uses have fallen asleep by then. */
const asleepMs = 5000;

// Each cluster ends with this process.
process.setMaxListeners(20);

const executable = resolve(process.argv[2]);
const [cluster, browser] = await Promise.all([startLarge(executable), launch()]);
const lone = {
    'admin.console: false': await startLone({ 'admin.console': false }),
    'no page was ever open': await startLone({}),
    'a page was open before': await startLone({}),
};
for (const one of lone['a page was open before']) await (await open(one, 'overview')).close();

const rates = await whileProducing(ratesOfPages);

await pause(asleepMs);
const [idle, ...unwatched] = await Promise.all(
    [[cluster], ...Object.values(lone)].map((some) => some.flatMap((one) => one.pids)).map((pids) => during(pids, () => pause(20_000))),
);
const beyondIdle = ({ ms, seconds }) => ms.map((used, i) => used - (idle.ms[i] * seconds) / idle.seconds);

const costs = new Map();
for (const address of new Set([...rates.values()].flatMap((ofPage) => [...ofPage.keys()]))) costs.set(address, await costOf(address));

const shares = new Map(pages.map((page) => [page, shareOf(rates.get(page))]));
for (const page of ['overview', `topics/${busy}`]) shares.set(`${page}, counted directly`, await countedDirectly(page));
const isMet = [...shares.values()].flat().every((share) => share < 1);
shares.set('for comparison: the idle brokers', percent(idle.ms, idle.seconds));

console.log('CPU milliseconds per request. The browser connects to broker 1.');
print(costs, 1);
console.log('Per cent of one core while a page is open. Target: under 1.');
print(shares, 2);
console.log('Three brokers of each kind, alone and without topics, while no page is open. Target: no difference between the kinds.');
const idling = ({ ms, turns, seconds }) => ({
    '% of a core': percent(ms, seconds).map((share) => round(share, 2)),
    'wakes a second': turns.map((count) => round(count / seconds, 0)),
});
console.table(Object.fromEntries(Object.keys(lone).map((name, i) => [name, idling(unwatched[i])])));
process.exit(isMet ? 0 : 1);

/** Several, because how often a broker wakes depends on whether its timers happen to fall together. */
async function startLone(settings) {
    const brokers = [];
    while (brokers.length < 3) brokers.push(await Cluster.start(executable, 1, settings));
    return brokers;
}

async function open(at, page) {
    const tab = await openTab(browser, at.origin());
    await tab.go(page);
    await settled(tab);
    return tab;
}

/** About 2,000 records of 500 bytes a second. */
async function whileProducing(work) {
    const producer = await producerOf(cluster.kafka());
    const messages = Array.from({ length: 240 }, () => ({ value: 'x'.repeat(500) }));
    const send = () => eventually(() => producer.send({ topic: busy, messages }));
    await send();
    let isOver = false;
    const producing = (async () => {
        while (!isOver) await Promise.all([send(), pause(120)]);
    })();
    const result = await work();
    isOver = true;
    await producing;
    await producer.disconnect();
    return result;
}

/** For each page and address the requests a second, by the shortest time between two: the tabs slow each other down. */
async function ratesOfPages() {
    const tabs = [];
    for (const page of pages) tabs.push(await open(cluster, page));
    await pause(watchMs);
    const found = new Map();
    for (const [i, tab] of tabs.entries()) {
        const requests = await tab.evaluate(() => performance.getEntriesByType('resource').map(({ name, startTime }) => [name, startTime]));
        const times = new Map();
        for (const [url, time] of requests) {
            const address = url.split('/api/v1/')[1];
            if (address) times.set(address, [...(times.get(address) ?? []), time]);
        }
        found.set(pages[i], new Map([...times].map(([address, all]) => [address, rateOf(address, all)])));
        await tab.close();
    }
    return found;
}

/** A page that has just been opened asks for some things again at once, which is left out where there is more to go by. */
function rateOf(address, times) {
    const gaps = times.slice(1).map((time, i) => time - times[i]);
    if (gaps.length === 0) throw new Error(`${address} was requested only once.`);
    return 1000 / Math.min(...gaps.slice(Math.min(2, gaps.length - 1)));
}

async function costOf(address) {
    const counted = await during(cluster.pids, async () => {
        for (let i = 0; i < repeats; i++) {
            const response = await fetch(`${cluster.origin()}/api/v1/${address}`);
            const answer = await response.json();
            if (!response.ok || answer.missing?.length) throw new Error(`${address}: ${JSON.stringify(answer.missing ?? answer)}`);
            await pause(apartMs);
        }
    });
    return beyondIdle(counted).map((ms) => ms / repeats);
}

async function countedDirectly(page) {
    const tab = await open(cluster, page);
    await pause(asleepMs);
    const counted = await during(cluster.pids, () => pause(30_000));
    await tab.close();
    return percent(beyondIdle(counted), counted.seconds);
}

function shareOf(ofPage) {
    const msOn = (broker) => [...ofPage].reduce((sum, [address, rate]) => sum + rate * costs.get(address)[broker], 0);
    return percent([0, 1, 2].map(msOn), 1);
}

function percent(ms, seconds) {
    return ms.map((used) => used / (10 * seconds));
}

function round(value, digits) {
    return Number(value.toFixed(digits));
}

function print(rows, digits) {
    const cells = (values) => Object.fromEntries(values.map((value, i) => [`broker ${i + 1}`, round(value, digits)]));
    console.table(Object.fromEntries([...rows].map(([name, values]) => [name, cells(values)])));
}
