import { html } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import type { Cluster } from '../api/cluster';
import '../pages/backups/backup';
import '../pages/backups/list';
import '../pages/balancer';
import '../pages/brokers/broker';
import '../pages/brokers/list';
import '../pages/disks';
import '../pages/events';
import '../pages/groups/group';
import '../pages/groups/list';
import '../pages/groups/queues';
import '../pages/mirrors';
import '../pages/overview';
import '../pages/raft';
import '../pages/reassignments/list';
import '../pages/security/acls';
import '../pages/security/quotas';
import '../pages/security/users';
import '../pages/schemas/list';
import '../pages/schemas/subject';
import '../pages/topics/list';
import '../pages/topics/topic';
import '../pages/transactions';
import { empty } from '../parts/blocks';
import type { Icon } from '../parts/icons';
import { heading } from '../parts/page';

export interface Section {
    /** The section's first URL segment and icon name. */
    readonly name: Icon;
    readonly title: string;
    /** The shortcut key, pressed after `g`. */
    readonly key: string;
}

/** The menu's groups. The first has no heading. */
export const menu: readonly (readonly [heading: string, sections: readonly Section[]])[] = [
    ['', [{ name: 'overview', title: 'Overview', key: 'o' }]],
    [
        'Data',
        [
            { name: 'topics', title: 'Topics', key: 't' },
            { name: 'schemas', title: 'Schemas', key: 's' },
            { name: 'groups', title: 'Groups', key: 'g' },
            { name: 'queues', title: 'Queues', key: 'w' },
            { name: 'transactions', title: 'Transactions', key: 'x' },
        ],
    ],
    [
        'Cluster',
        [
            { name: 'brokers', title: 'Brokers', key: 'b' },
            { name: 'reassignments', title: 'Reassignments', key: 'm' },
            { name: 'balancer', title: 'Balancer', key: 'l' },
            { name: 'raft', title: 'Raft', key: 'r' },
            { name: 'disks', title: 'Disks', key: 'd' },
            { name: 'events', title: 'Events', key: 'e' },
        ],
    ],
    [
        'Recovery',
        [
            { name: 'backups', title: 'Backups', key: 'c' },
            { name: 'mirrors', title: 'Mirrors', key: 'i' },
        ],
    ],
    [
        'Security',
        [
            { name: 'users', title: 'Users', key: 'u' },
            { name: 'acls', title: 'ACLs', key: 'a' },
            { name: 'quotas', title: 'Quotas', key: 'q' },
        ],
    ],
];

export const sections: readonly Section[] = menu.flatMap(([, group]) => group);

/** Each topic, group or broker gets a new element, so that the previous page's data never appears under the new name. */
export function pageAt([section = 'overview', name, tab = '']: readonly string[], cluster: Cluster) {
    switch (section) {
        case 'overview':
            return html`<rl-overview .cluster=${cluster}></rl-overview>`;
        case 'topics':
            return name ? keyed(name, html`<rl-topic .name=${name} .tab=${tab}></rl-topic>`) : html`<rl-topics></rl-topics>`;
        case 'schemas':
            return name ? keyed(name, html`<rl-subject .name=${name}></rl-subject>`) : html`<rl-subjects></rl-subjects>`;
        case 'groups':
            return name ? keyed(name, html`<rl-group .name=${name}></rl-group>`) : html`<rl-groups></rl-groups>`;
        case 'queues':
            return name ? keyed(name, html`<rl-group .name=${name} section="Queues"></rl-group>`) : html`<rl-queues></rl-queues>`;
        case 'brokers':
            return name
                ? keyed(name, html`<rl-broker .name=${name} .tab=${tab} .cluster=${cluster}></rl-broker>`)
                : html`<rl-brokers .cluster=${cluster}></rl-brokers>`;
        case 'balancer':
            return html`<rl-balancer></rl-balancer>`;
        case 'backups':
            return name ? keyed(name, html`<rl-backup .name=${name}></rl-backup>`) : html`<rl-backups .cluster=${cluster}></rl-backups>`;
        case 'mirrors':
            return html`<rl-mirrors></rl-mirrors>`;
        case 'raft':
            return html`<rl-raft></rl-raft>`;
        case 'disks':
            return html`<rl-disks></rl-disks>`;
        case 'events':
            return html`<rl-events></rl-events>`;
        case 'transactions':
            return html`<rl-transactions></rl-transactions>`;
        case 'reassignments':
            return html`<rl-reassignments></rl-reassignments>`;
        case 'users':
            return html`<rl-users></rl-users>`;
        case 'acls':
            return html`<rl-acls></rl-acls>`;
        case 'quotas':
            return html`<rl-quotas></rl-quotas>`;
        default:
            return [heading('Not found'), empty('The console has no such page', html`Go to the <a href="#/">overview</a>.`)];
    }
}
