import { chromium } from 'playwright-core';

export function launch() {
    const args = [
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
        '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ];
    return chromium.launch({ executablePath: process.env.RAFTLOG_CHROMIUM, args });
}

/**
 * A tab for the console at `origin`, in a browser profile of its own.
 * `tab.go(address)` opens a view anew. `tab.complaints` gathers what must not happen: errors, violations of the content
 * security policy, boxes that a script has opened, and requests to anywhere else.
 */
export async function openTab(browser, origin, options = {}) {
    const context = await browser.newContext({ viewport: { width: 1360, height: 860 }, timezoneId: 'Asia/Kolkata', ...options });
    context.setDefaultTimeout(45_000);
    const tab = await context.newPage();
    const complaints = [];
    tab.on('request', (request) => request.url().startsWith(`${origin}/`) || complaints.push(`request to ${request.url()}`));
    tab.on(
        'console',
        (message) => ['error', 'warning'].includes(message.type()) && complaints.push(`${message.text()} (${message.location().url})`),
    );
    tab.on('pageerror', (error) => complaints.push(error.stack));
    tab.on('dialog', (dialog) => {
        complaints.push(`unexpected dialog: ${dialog.message()}`);
        return dialog.dismiss();
    });
    const go = async (address) => {
        await tab.goto(`${origin}/#/in-between`);
        await tab.getByText('The console has no such page').waitFor();
        await tab.goto(`${origin}/#/${address}`);
        await tab.getByText('The console has no such page').waitFor({ state: 'detached' });
    };
    return Object.assign(tab, { complaints, go });
}

/** Resolves when the view has all its answers. */
export function settled(tab) {
    return tab.locator('main:has(h1):not(:has(.loading, [aria-busy=true]))').waitFor();
}
