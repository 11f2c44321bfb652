// A new user's first minute with the `raftlog` that is on the PATH, in the current folder. tests/system/programs/first-minute.sh installs it.
//   node first-minute.js [OPTION...]    the options are for `raftlog dev`
import assert from 'node:assert/strict';
import { exec, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { launch, openTab } from './browser.js';
import { click, hasColumn } from './checks.js';
import { eventually } from './cluster.js';

const options = process.argv.slice(2);
const times = [];

async function timed(name, step) {
    const start = performance.now();
    const result = await step();
    times.push(`${name} ${((performance.now() - start) / 1000).toFixed(1)} s`);
    return result;
}

const dev = spawn('raftlog', ['dev', ...options], { stdio: ['ignore', 'pipe', 'inherit'] });
process.on('exit', () => dev.kill('SIGKILL'));
let printed = '';
dev.stdout.on('data', (text) => (printed += text));

const { address, produce } = await timed('dev', () =>
    eventually(() => {
        const told = /Console +(?<address>\S+)\n.*\n +(?<produce>echo [^\n]+)\n/s.exec(printed);
        assert.ok(told, `raftlog dev did not print the next steps: ${printed}`);
        return told.groups;
    }),
);
if (options.length === 0) assert.deepEqual([address, produce], ['http://localhost:9644', 'echo hello | raftlog produce greetings']);

await timed('produce', () => promisify(exec)(produce, { timeout: 120_000 }));

const browser = await timed('start of the browser', launch);
await timed('console', async () => {
    // The tests' browser looks up no names.
    assert.equal((await fetch(address)).status, 200);
    const origin = address.replace('localhost', '127.0.0.1');
    const tab = await openTab(browser, origin);
    await tab.goto(origin);
    await click(tab.getByRole('table', { name: 'Topics' }), 'greetings', 'link');
    await hasColumn(tab, 'Records', 'Value', ['hello']);
});
await browser.close();

dev.kill('SIGINT');
assert.deepEqual(await once(dev, 'exit', { signal: AbortSignal.timeout(120_000) }), [0, null]);
console.log(times.join(', '));
