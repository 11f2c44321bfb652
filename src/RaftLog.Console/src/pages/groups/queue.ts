/** The parts of the group page that are specific to a share group. */
import { html, nothing } from 'lit';
import type { Group, Position } from '../../api/shapes';
import { card, figures, notice, partitionLink } from '../../parts/blocks';
import { countOf, rangeOf } from '../../parts/completeness';
import { numbers, pagedTable, type Table } from '../../parts/table';
import { href } from '../../shell/route';
import { visible } from '../../text/decode';
import { count, sum, unknown } from '../../text/format';
import { lagTimeOf } from './lag';

const nameOf = ({ topic, partition }: Position) => `${topic}-${partition}`;

const partitions: Table<Position> = {
    label: 'Partitions',
    key: nameOf,
    sort: 'name',
    columns: [
        {
            title: 'Partition',
            cell: (one) => partitionLink(one, { partition: one.partition, from: 'offset', at: one.committedOffset }),
            sort: 'name',
            order: nameOf,
            classes: 'fill',
        },
        { title: 'Start offset', cell: (one) => one.committedOffset ?? unknown, classes: 'number minor' },
        numbers('Backlog', (one) => one.queue?.backlog ?? null, { sort: 'backlog' }),
        numbers('In flight', (one) => one.queue?.inFlight ?? null, { sort: 'inFlight' }),
        numbers('Waiting', (one) => one.queue?.waiting ?? null, { sort: 'waiting' }),
        numbers('Redelivered', (one) => one.queue?.redelivered ?? null, { sort: 'redelivered', classes: 'minor' }),
        numbers('Dead-lettered', (one) => one.queue?.deadLettered ?? null, { sort: 'dead', classes: 'minor' }),
    ],
    empty: html`<p class="empty">This share group has not started in any partition.</p>`,
};

/** The number of waiting letters, as a link to their topic. */
export function deadLettersOf({ deadLetters }: Pick<Group, 'deadLetters'>) {
    if (!deadLetters) return unknown;
    const waiting = rangeOf(deadLetters.waiting);
    return deadLetters.waiting.max === 0
        ? waiting
        : html`<a href=${href(['topics', deadLetters.topic])} title=${visible(deadLetters.topic)}>${waiting}</a>`;
}

export function queueSummary(group: Group) {
    const queues = group.positions.flatMap(({ queue }) => queue ?? []);
    const total = (name: 'backlog' | 'inFlight' | 'waiting' | 'pendingDeadLetters') =>
        countOf(group, queues.length ? sum(queues, (queue) => queue[name]) : null);
    const failure = queues.find((queue) => queue.deadLetterFailure)?.deadLetterFailure;
    return [
        failure ? notice('bad', `Dead letters cannot be written: ${visible(failure)}. The records are kept.`) : nothing,
        queues.some((queue) => queue.isWaitingFull)
            ? notice('warn', 'A partition has too many delayed records. The group reads further when some become due.')
            : nothing,
        figures(
            ['Backlog', total('backlog'), 'records'],
            ['In flight', total('inFlight')],
            ['Waiting', total('waiting')],
            ['Oldest unfinished', lagTimeOf(group)],
            ['Dead letters', deadLettersOf(group), group.deadLetters ? 'await a redrive' : 'no dead-letter topic'],
            ['Pending dead letters', total('pendingDeadLetters'), 'not written yet'],
            ['Members', count(group.members.length), 'share group'],
        ),
    ];
}

export function queuePartitions(group: Group) {
    return card('Partitions', pagedTable(partitions, group.positions, group), 'redelivered and dead-lettered since the last leader change');
}
