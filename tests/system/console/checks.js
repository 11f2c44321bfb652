import assert from 'node:assert/strict';
import { eventually } from './cluster.js';

const counts = { passed: 0, failed: 0 };

/** The browser logs every error response, and a broker may return 503 at any time. */
const retriable = /status of 503/;

/**
 * Passes when `steps` do, and the tab has no complaint meanwhile.
 * @param expected Complaints that the steps provoke.
 */
export async function check(name, tab, steps, expected = retriable) {
    try {
        await steps();
        if (expected !== retriable) await tab.goto('about:blank');
        assert.deepEqual(
            tab.complaints.filter((complaint) => !retriable.test(complaint) && !expected.test(complaint)),
            [],
        );
        counts.passed++;
        console.log(`ok   ${name}`);
    } catch (error) {
        counts.failed++;
        const shown = await tab
            .locator('body')
            .innerText()
            .catch(() => '');
        const lines = [
            ...error.stack.split('\n').slice(0, 30),
            ...tab.complaints.slice(0, 5),
            `at ${tab.url()}: ${shown.replace(/\s+/g, ' ').slice(0, 900)}`,
        ];
        console.log(`FAIL ${name}\n${lines.map((line) => `     | ${line}`).join('\n')}`);
    }
    tab.complaints.length = 0;
}

export function finish() {
    console.log(`${counts.passed} passed, ${counts.failed} failed, 0 skipped`);
    process.exit(counts.failed > 0 ? 1 : 0);
}

/** Waits until this text is to be seen. */
export function sees(scope, text) {
    return scope.getByText(text).filter({ visible: true }).first().waitFor();
}

/** Waits until the column of this title has these texts, from the top, and no others. */
export function hasColumn(tab, table, title, expected) {
    return eventually(async () => assert.deepEqual(await column(tab, table, title), expected));
}

export function column(tab, table, title) {
    return tab.getByRole('table', { name: table, exact: true }).evaluate((element, title) => {
        const index = [...element.tHead.rows[0].cells].findIndex((cell) => cell.textContent.trim() === title);
        return [...element.querySelectorAll('tbody > tr:not(.opened)')].map((row) =>
            row.cells[index].textContent.replace(/\s+/g, ' ').trim(),
        );
    }, title);
}

export function click(scope, name, role = 'button') {
    return scope.getByRole(role, { name, exact: true }).click();
}

/**
 * Keeps the answer to the tab's next request for such an address from it.
 * @param cause Has the tab ask, unless it does by itself.
 * @param first Is done before the broker gets the request.
 * @returns Resolves, once the broker has answered, with the function that lets the answer through.
 */
export function withhold(tab, address, { cause, first }) {
    return new Promise((answered, failed) => {
        const keep = async (route) => {
            await first?.();
            const response = await route.fetch();
            answered(() => route.fulfill({ response }));
        };
        const routed = tab.route(address, (route) => keep(route).catch(failed), { times: 1 });
        routed.then(cause).catch(failed);
        setTimeout(() => failed(new Error(`Timed out waiting for a request to ${address}.`)), 60_000).unref();
    });
}

/** Waits until the overview knows of no problem. Only the machine's disk may be low, which the tests cannot help. */
export function seesHealth(tab) {
    return eventually(async () => {
        const [title, ...problems] = await tab.locator('.health :is(h2, summary)').allInnerTexts();
        assert.deepEqual(
            problems.filter((problem) => !/^(Low on disk space|Disk nearly full)/.test(problem)),
            [],
        );
        assert.equal(title, problems.length === 0 ? 'The cluster is healthy' : 'The cluster is degraded');
    });
}
