/** Partitions and their replicas, for the pages of a topic and of Raft. */

import { html, nothing } from 'lit';
import type { Partition, Replica } from '../api/shapes';
import { status, tag } from '../parts/blocks';
import { numbers, type Column } from '../parts/table';
import { count, plural, words } from '../text/format';

const states = { healthy: ['good', 'Healthy'], underReplicated: ['warn', 'Under-replicated'], leaderless: ['bad', 'No leader'] } as const;

/** More partitions than this would be too thin to tell apart. */
const drawnMax = 128;

export const raftColumns: readonly Column<Partition>[] = [
    {
        title: 'State',
        cell: (one) =>
            html`<span class="beside">${partitionStatus(one.state, one.isStale)}${one.isMoving ? tag('Reassigning', 'accent') : nothing}</span>`,
    },
    {
        title: 'Replicas',
        cell: (one) => html`
            <span class="replicas">
                ${one.replicas.toSorted((a, b) => a.broker - b.broker).map((replica) => chip(one, replica, replica.broker))}
            </span>
        `,
    },
    numbers('Term', (one) => one.term, { sort: 'term' }),
    numbers('Follower lag', (one) => one.lag, { sort: 'lag' }),
];

export function partitionStatus(state: Partition['state'], isStale: boolean, partitions?: number) {
    if (isStale && state === 'healthy') return status('warn', 'Unknown');
    const [tone, text] = states[state];
    return status(tone, partitions === undefined ? text : `${text}: ${count(partitions)}`);
}

/** A row for each broker, and a column for each partition. */
export function placement(partitions: readonly Partition[]) {
    const drawn = partitions.slice(0, drawnMax);
    const brokers = [...new Set(partitions.flatMap((one) => one.replicas.map((replica) => replica.broker)))].sort((a, b) => a - b);
    const row = (broker: number) => {
        const cells = drawn.map((one) => {
            const replica = one.replicas.find((candidate) => candidate.broker === broker);
            return replica ? chip(one, replica, drawn.length <= 32 ? one.partition : '') : html`<span class="replica absent"></span>`;
        });
        return html`
            <span>Broker ${broker}</span>
            <span class="replicas ${drawn.length > 32 ? 'thin' : ''}">${cells}</span>
            <span class="quiet minor">leads ${count(partitions.filter((one) => one.leader === broker).length)}</span>
        `;
    };
    return html`
        <div class="placement">${brokers.map(row)}</div>
        ${
            drawn.length < partitions.length
                ? html`<p class="note quiet">The first ${drawnMax} of ${plural(partitions.length, 'partition')} are shown.</p>`
                : nothing
        }
    `;
}

export function replicaLegend() {
    const kinds = {
        leader: 'Leader',
        follower: 'Follower',
        learner: 'Learner or witness',
        'follower warn': 'Out of sync',
        'follower bad': 'Offline or failed',
    };
    return html`
        <span class="replica-legend">
            ${Object.entries(kinds).map(([classes, text]) => html`<span><span class="replica ${classes}"></span> ${text}</span>`)}
        </span>
    `;
}

function chip({ partition }: Partition, { broker, role, state, lag }: Replica, text: number | string) {
    const tone = state === 'inSync' ? '' : state === 'behind' || state === 'refilling' ? 'warn' : 'bad';
    const behind = lag ? `, ${plural(lag, 'record')} behind` : '';
    const label = `Partition ${partition} on broker ${broker}: ${role}, ${state === 'damaged' ? 'corrupt' : words(state).toLowerCase()}${behind}`;
    return html`<span class="replica ${role} ${tone}" role="img" aria-label=${label} title=${label}>${text}</span>`;
}
