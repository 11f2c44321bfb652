import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pollInterval } from '../api/intervals';
import type { Reassignment } from '../api/management';
import { Poll } from '../api/poll';
import type { Balancer, Broker, Items, Paged } from '../api/shapes';
import { card, commandLine, figures, link, meter, status, tag, type Tone } from '../parts/blocks';
import { countOf, replicated, whole } from '../parts/completeness';
import { heading, Page } from '../parts/page';
import { dataWarnings, renderResponse } from '../parts/response';
import { numbers, pagedTable, type Table } from '../parts/table';
import { href } from '../shell/route';
import { visible } from '../text/decode';
import { bytes, count, duration, largest, unknown, words } from '../text/format';
import { brokerStatus } from './brokers/list';

/** A newer controller may report other states. */
const tones: Record<string, Tone> = {
    off: 'quiet',
    waiting: 'quiet',
    balanced: 'good',
    balancing: 'accent',
    repairing: 'warn',
    constrained: 'warn',
    blocked: 'bad',
};

@customElement('rl-balancer')
export class BalancerPage extends Page {
    readonly #balancer = new Poll<Balancer>(this, () => 'balancer', { intervalMs: pollInterval.sums });
    readonly #brokers = new Poll<Items<Broker>>(this, () => 'brokers', { intervalMs: () => Math.max(5000, pollInterval.sums()) });
    readonly #reassignments = new Poll<Paged<Reassignment>>(this, () => 'reassignments?limit=1', { intervalMs: () => 5000 });

    protected override render() {
        return [
            heading('Balancer'),
            dataWarnings(this.#balancer, this.#brokers, this.#reassignments),
            renderResponse(this.#balancer, (balancer) => this.content(balancer)),
        ];
    }

    private content(balancer: Balancer) {
        const reassignments = this.#reassignments.value;
        const running = countOf(replicated(reassignments ?? whole), reassignments?.total);
        return [
            activity(balancer),
            figures(
                ['Reassignments', html`<a href=${href(['reassignments'])}>${running}</a>`, 'in progress'],
                ['Limit', count(balancer.reassignmentsMax), 'at a time'],
                ['Broker down timeout', duration(balancer.brokerDownTimeoutMs)],
                ['Excluded brokers', countOf(replicated(balancer), balancer.excluded.length)],
            ),
            card(
                'Distribution',
                renderResponse(this.#brokers, (list) => pagedTable(distribution(list.items, balancer.excluded), list.items, list)),
            ),
        ];
    }
}

function activity({ state, detail }: Balancer) {
    const content = html`
        <div class="verdict">
            <p>${visible(detail ?? 'The controller did not respond.')}</p>
            ${state === 'off' ? commandLine('raftlog cluster balancer enable') : nothing}
        </div>
    `;
    return card('State', content, state === null ? status('warn', 'Unknown') : status(tones[state] ?? 'quiet', words(state)));
}

function distribution(brokers: readonly Broker[], excluded: readonly number[]): Table<Broker> {
    const share = (title: string, of: (broker: Broker) => number | null, format = count, classes = '') =>
        numbers(title, of, { classes, cell: (broker) => meter(format(of(broker)), of(broker), largest(brokers, of)) });
    const nameOf = ({ id }: Broker) => html`
        <span class="beside">${link(`Broker ${id}`, ['brokers', String(id)])}${excluded.includes(id) ? tag('Excluded') : nothing}</span>
    `;
    return {
        label: 'Brokers',
        key: (broker) => broker.id,
        columns: [
            { title: 'Broker', cell: nameOf },
            { title: 'State', cell: brokerStatus },
            { title: 'Rack', cell: ({ rack }) => visible(rack ?? unknown), classes: 'minor' },
            share('Replicas', (broker) => broker.replicas),
            share('Leaders', (broker) => broker.leaders, count, 'minor'),
            share('Log size', (broker) => broker.logBytes, bytes, 'minor'),
        ],
    };
}
