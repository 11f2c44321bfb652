// The console's management pages and dialogs, on three brokers with SASL, ACLs and OIDC.
//   node management.js BROKER [SUITE...]
import { resolve } from 'node:path';
import { finish } from './checks.js';
import { denied } from './management/denied.js';
import { exports } from './management/exports.js';
import { outage, transactions } from './management/operations.js';
import { openScene } from './management/scene.js';
import { security } from './management/security.js';
import { groups, topics } from './management/topics.js';

const suites = { topics, groups, exports, security, transactions, denied, outage };
const [executable, ...selected] = process.argv.slice(2);
const unknown = selected.find((name) => !(name in suites));
if (unknown) throw new Error(`There is no suite '${unknown}'. The suites are ${Object.keys(suites).join(', ')}.`);

const scene = await openScene(resolve(executable));
for (const [name, suite] of Object.entries(suites)) if (selected.length === 0 || selected.includes(name)) await suite(scene);
await scene.browser.close();
finish();
