import assert from 'node:assert/strict';
import axe from 'axe-core';
import { settled } from '../browser.js';
import { check, click, sees } from '../checks.js';
import { longTopic } from '../data.js';

/** Each view by its address, with the button that opens its dialog and a text of that. */
const views = [
    ['overview'],
    ['brokers'],
    ['brokers/1'],
    ['topics'],
    ['topics', 'Create a topic', 'Configs'],
    ['topics/oddities?from=time&open=0-1'],
    [`topics/${longTopic}`],
    [`topics/${longTopic}`, 'Produce a record', 'Headers'],
    ['topics/clicks/partitions'],
    ['topics/orders/configs?q=retention'],

    ['groups?q=b'],
    ['groups/watchers'],
    ['groups/billing', 'Reset offsets', 'read again'],
    ['raft?q=clicks'],
    ['disks'],
    ['events?q=clicks'],
    ['events?q=clicks', 'Go to Ctrl K', 'Overview'],
];

export async function looks({ tab }) {
    for (const [address, button, text] of views) {
        await check(
            `accessible in both themes, and fits a small window: ${address.slice(0, 40)}${button ? `, ${button}` : ''}`,
            tab,
            async () => {
                await tab.go(address);
                await settled(tab);
                if (button) {
                    await click(tab, button);
                    await sees(tab.getByRole('dialog'), text);
                }
                await isPresentable(tab);
            },
        );
    }

    await check('on a phone, the menu is collapsed until it is opened', tab, async () => {
        const [size, link] = [tab.viewportSize(), tab.getByRole('link', { name: 'Queues' })];
        await tab.setViewportSize({ width: 360, height: 640 });
        await tab.go('overview');
        await link.waitFor({ state: 'hidden' });
        await click(tab, 'Menu');
        if (process.env.RAFTLOG_SCREENSHOTS) await tab.screenshot({ path: `${process.env.RAFTLOG_SCREENSHOTS}/phone-menu.png` });
        await link.click();
        await sees(tab, 'No queues to show');
        await link.waitFor({ state: 'hidden' });
        await tab.setViewportSize(size);
    });
}

/** What the tab shows now passes axe's rules, and nothing of it is beyond the edge of a phone's screen but inside a table that scrolls. */
export async function isPresentable(tab) {
    if (!(await tab.evaluate(() => 'axe' in window))) await tab.evaluate(axe.source);
    const violations = (options) =>
        tab.evaluate(async (options) => {
            const { violations } = await window.axe.run({ resultTypes: ['violations'], preload: false, ...options });
            return violations.flatMap(({ id, nodes }) =>
                nodes.slice(0, 3).map((node) => `${id}: ${node.html.slice(0, 120)}: ${node.failureSummary}`),
            );
        }, options);
    await tab.emulateMedia({ colorScheme: 'dark' });
    assert.deepEqual(await violations({ runOnly: ['color-contrast', 'link-in-text-block'] }), []);
    await tab.emulateMedia({ colorScheme: 'light' });
    assert.deepEqual(await violations({}), []);

    const size = tab.viewportSize();
    await tab.setViewportSize({ width: 360, height: 640 });
    const tooWide = await tab.evaluate(() =>
        [document.documentElement, ...document.querySelectorAll('dialog, .card')]
            .filter((box) => box.scrollWidth > box.clientWidth + 1)
            .map((box) => box.outerHTML.slice(0, 200)),
    );
    await tab.setViewportSize(size);
    assert.deepEqual(tooWide, []);
}
