import assert from 'node:assert/strict';
import { openTab, settled } from '../browser.js';
import { check, click, hasColumn, sees, withhold } from '../checks.js';
import { eventually } from '../cluster.js';

export async function shell({ tab, browser, cluster }) {
    const press = async (...keys) => {
        for (const key of keys) await tab.keyboard.press(key);
    };
    const isAt = (title) => tab.getByRole('heading', { level: 1, name: title, exact: true }).waitFor();

    await check('the keyboard alone leads to a record, through a dialog, and to a group', tab, async () => {
        await tab.go('');
        await isAt('Overview');
        await press('g', 't');
        await sees(tab, 'Internal topics');
        await press('/', 'o', 'r', 'd');
        await sees(tab, /^1 topic$/);
        await press('Tab', 'j', 'Enter');
        await sees(tab, 'order-119');
        await press('j', 'j', 'j', 'k', 'Enter');
        await sees(tab.locator('rl-record'), 'order-118');

        await press('?');
        await sees(tab.getByRole('dialog'), 'Search this page');
        await press('Escape');
        await tab.locator('dialog').waitFor({ state: 'detached' });
        assert.equal(await tab.locator(':focus').getAttribute('aria-expanded'), 'true');

        await press('Control+k', 'b', 'i', 'l', 'l');
        await tab.getByRole('option', { name: 'billing' }).waitFor();
        await press('Enter');
        await isAt('billing');
        assert.equal(await tab.title(), 'billing · Groups · RaftLog');
        await tab.goBack();
        await sees(tab.locator('rl-record'), 'order-118');
    });

    await check('a name that is typed in full comes first, however many others contain it', tab, async () => {
        const names = [...'abcdefg'].map((letter) => `${letter}.zebra`);
        const json = { items: [...names, 'zebra', 'zebras'].map((name) => ({ name })), missing: [] };
        await tab.route(/topics\?search=zebra/, (route) => route.fulfill({ json }));
        await press('Control+k');
        await tab.getByRole('combobox', { name: 'Page, topic or group' }).fill('zebra');
        const offered = () => tab.getByRole('option').locator('.clip').allInnerTexts();
        await eventually(async () => assert.deepEqual(await offered(), ['zebra', 'zebras', ...names.slice(0, 4)]));
        await press('Escape');
        await tab.unroute(/topics\?search=zebra/);
    });

    await check('the address follows a search, and Back leads to it though a link was followed at once', tab, async () => {
        await tab.go('topics');
        await tab.getByRole('searchbox').fill('ord');
        await tab.waitForURL(/topics\?q=ord$/);
        await tab.getByRole('searchbox').evaluate((box) => {
            box.value = 'odd';
            box.dispatchEvent(new Event('input'));
            document.querySelector('nav a[href="#/disks"]').click();
        });
        await isAt('Disks');
        await tab.goBack();
        await hasColumn(tab, 'Topics', 'Topic', ['oddities']);
    });

    await check('a row keeps the focus when other rows are removed, and never passes it to another row', tab, async () => {
        const search = async (text, found) => {
            await tab.evaluate((text) => (location.hash = `#/topics?q=${text}`), text);
            await hasColumn(tab, 'Topics', 'Topic', found);
        };
        await tab.go('topics?q=d');
        await tab.getByRole('link', { name: 'orders' }).focus();
        await search('orders', ['orders']);
        assert.equal(await tab.locator(':focus').textContent(), 'orders');
        await search('clicks', ['clicks']);
        assert.equal(await tab.locator('tbody :focus').count(), 0);
    });

    await check('rows fade while a slow request is in flight', tab, async () => {
        const opacityIs = (value) =>
            tab.waitForFunction((value) => getComputedStyle(document.querySelector('tbody')).opacity === value, value);
        const release = await withhold(tab, /search=odd/, { cause: () => tab.getByRole('searchbox').fill('odd') });
        await opacityIs('0.55');
        await release();
        await opacityIs('1');
    });

    await check("the theme is the system's, until the user chooses", tab, async () => {
        const isDark = () => tab.evaluate(() => parseInt(getComputedStyle(document.body).backgroundColor.slice(4)) < 128);
        await tab.emulateMedia({ colorScheme: 'dark' });
        assert.ok(await isDark());
        await click(tab, 'Light theme');
        await tab.reload();
        await settled(tab);
        assert.ok(!(await isDark()));
        await click(tab, 'Dark theme');
        await tab.emulateMedia({ colorScheme: 'light' });
        assert.ok(!(await isDark()));
    });

    await check('the licences of what is bundled are served', tab, async () => {
        const text = await (await tab.request.get(`${cluster.origin()}/licenses.txt`)).text();
        for (const name of ['lit-html', 'uplot', 'SIL OPEN FONT LICENSE']) assert.ok(text.includes(name), name);
    });

    const hidden = await openTab(browser, cluster.origin());
    await check('a hidden tab stops polling, and resumes as soon as it is visible', hidden, async () => {
        // A browser without windows hides no tab, so the page is told that it is hidden. Its clock is the test's.
        const setHidden = (value) =>
            hidden.evaluate((value) => {
                const send = (window.send ??= fetch);
                window.requests = 0;
                window.fetch = (...request) => (window.requests++, send(...request));
                Object.defineProperty(document, 'hidden', { value, configurable: true });
                document.dispatchEvent(new Event('visibilitychange'));
                return window.requests;
            }, value);
        await hidden.clock.install();
        await hidden.go('');
        await settled(hidden);
        await setHidden(true);
        await hidden.clock.fastForward('10:00');
        assert.equal(await hidden.evaluate(() => window.requests), 0);
        assert.ok((await setHidden(false)) > 0);
    });
    await hidden.close();
}
