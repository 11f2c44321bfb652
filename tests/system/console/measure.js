// How quick the console is with 1,000 topics and 10,000 groups on three brokers. The times are taken in the page, and end with the frame that shows the result.
import { resolve } from 'node:path';
import { launch, openTab, settled } from './browser.js';
import { seesHealth } from './checks.js';
import { startLarge } from './large.js';

const runs = 5;

const cluster = await startLarge(resolve(process.argv[2]));
const tab = await openTab(await launch(), cluster.origin());

await tab.addInitScript(() => {
    window.timeUntil = async (selector, since) => {
        do await new Promise(requestAnimationFrame);
        while (!document.querySelector(selector));
        await new Promise((painted) => setTimeout(painted));
        const total = performance.now() - since;
        const asked = performance.getEntriesByType('resource').filter((one) => one.name.includes('/api/') && one.startTime >= since);
        return { total, broker: Math.max(0, ...asked.map((one) => one.responseStart - one.requestStart)) };
    };
    window.firstContent = window.timeUntil('main :is(.health, tbody tr)', 0);
});
await tab.go('');
await seesHealth(tab);

const results = {};
for (const address of ['overview', 'topics', 'groups', 'raft', 'groups/group-05000']) {
    await measure(`first content: ${address}`, async () => {
        await tab.goto('about:blank');
        await tab.goto(`${cluster.origin()}/#/${address}`);
        return tab.evaluate(() => window.firstContent);
    });
}
for (const [list, column] of [
    ['topics', 'Size'],
    ['groups', 'Lag'],
]) {
    await interaction(`${list}: a key in the search`, list, () => tab.getByRole('searchbox').press('7'));
    await interaction(`${list}: the next page`, list, () => tab.getByRole('button', { name: 'Next' }).click());
    await interaction(`${list}: sorted by ${column.toLowerCase()}`, list, () => tab.getByRole('button', { name: column }).click());
}
console.table(results);
console.log('Target: first content under 300 ms, an interaction under 100 ms.');
process.exit(0);

/** From the user's input until the new rows are there, with the broker's answer in between. */
function interaction(name, address, act) {
    return measure(name, async () => {
        await tab.go(address);
        await settled(tab);
        await tab.evaluate(() => {
            performance.clearResourceTimings();
            window.took = new Promise((done) => {
                const begin = ({ timeStamp }) => done(window.timeUntil('[aria-busy=false] tbody', timeStamp));
                for (const type of ['input', 'click']) addEventListener(type, begin, { once: true });
            });
        });
        await act();
        return tab.evaluate(() => window.took);
    });
}

async function measure(name, take) {
    const times = [];
    while (times.length < runs) times.push(await take());
    const sorted = (part) => times.map((time) => Math.round(time[part])).sort((a, b) => a - b);
    const median = (part) => sorted(part)[runs >> 1];
    results[name] = { 'median ms': median('total'), 'slowest ms': sorted('total').at(-1), "the broker's answer": median('broker') };
}
