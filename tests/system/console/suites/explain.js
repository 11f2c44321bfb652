import assert from 'node:assert/strict';
import { check, click, sees, withhold } from '../checks.js';
import { eventually } from '../cluster.js';
import { markup, oddGroup } from '../data.js';
import { isPresentable } from './looks.js';

export async function explain({ tab }) {
    const dialog = tab.getByRole('dialog');

    /** Clicks, and sees the broker's own sentences. */
    const explained = async (scope, button, address) => {
        const [response] = await Promise.all([tab.waitForResponse(`**/explain/${address}`), click(scope, button)]);
        const { answer } = await response.json();
        await sees(dialog, answer);
    };

    await check('explain: group lag, with client-supplied names escaped', tab, async () => {
        await tab.go(`groups/${encodeURIComponent(oddGroup)}`);
        await explained(tab, 'Explain the lag', 'groups/*');
        await sees(dialog.locator('.cause h3'), /member/);
        await sees(dialog, `Consumer lag of ${oddGroup}`);

        const causes = [{ severity: 'error', message: markup, evidence: [markup], advice: markup, command: markup }];
        const json = { answer: markup, causes, watchedMs: 1, missing: [{ reason: markup }] };
        await tab.route(/explain\/groups/, (route) => route.fulfill({ json }), { times: 1 });
        await explained(dialog, 'Sample again', 'groups/*');
        assert.equal(await dialog.getByText(markup).count(), 6);
        assert.equal(await tab.locator('#injected').count(), 0);
        await isPresentable(tab);
    });

    await check('explain: a group whose coordinator is unavailable', tab, async () => {
        await tab.route('**/v1/groups/billing', (route) => route.fulfill({ status: 503, json: { detail: 'No coordinator.' } }));
        await tab.go('groups/billing');
        await sees(tab, 'Temporarily unavailable');
        await explained(tab, 'Explain the lag', 'groups/billing');
        await tab.unroute('**/v1/groups/billing');
    });

    await check('explain: a partition, and resampling on demand', tab, async () => {
        await tab.go('topics/clicks/partitions');
        await explained(tab, 'Explain partition 4', 'partitions/clicks/4');
        await explained(dialog, 'Sample again', 'partitions/clicks/4');
        await isPresentable(tab);
    });

    await check('explain: produce latency; leaving the page aborts the request', tab, async () => {
        await tab.go('');
        await explained(tab, 'Explain the latency', 'slow');
        await isPresentable(tab);

        await withhold(tab, /explain\/slow/, { cause: () => click(dialog, 'Sample again') });
        await sees(dialog, 'Sampling the brokers');
        const ended = [];
        tab.on('requestfailed', (request) => ended.push(request.url()));
        await tab.go('disks');
        await eventually(() => assert.match(ended.join(), /explain\/slow/));
        assert.equal(await dialog.count(), 0);
    });
}
