import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pollInterval } from '../../api/intervals';
import type { GroupSummary } from '../../api/shapes';
import { Actions, rowActions } from '../../parts/actions';
import { clipped, filterBox, link, noneVisible } from '../../parts/blocks';
import { Listing } from '../../parts/listing';
import { heading, Page } from '../../parts/page';
import { dataWarnings } from '../../parts/response';
import { numbers, type Table } from '../../parts/table';
import { lagOf, lagTimeOf } from './lag';
import { summaryStatus } from './list';
import { deadLettersOf } from './queue';
import { RedriveDialog } from './redrive';

/** The share groups, with their unfinished records and dead letters. */
@customElement('rl-queues')
export class QueuesPage extends Page {
    readonly #queues = new Listing<GroupSummary>(
        this,
        () => 'groups',
        () => ({ type: 'share' }),
        { intervalMs: ({ total = 0 }) => Math.max(5000, pollInterval.groups(total)) },
    );
    readonly #actions = new Actions(this, this.#queues);

    protected override render() {
        return html`
            ${heading('Queues')} ${this.#actions.receipt()}
            <div class="toolbar">${filterBox('Search queues')}</div>
            ${dataWarnings(this.#queues)} ${this.#queues.show('queue', this.table())}
        `;
    }

    private table(): Table<GroupSummary> {
        const redrive = ({ id, deadLetters }: GroupSummary) =>
            deadLetters && deadLetters.waiting.max !== 0
                ? rowActions(this.#actions.rowButton('Redrive', id, () => new RedriveDialog(id)))
                : '';
        return {
            label: 'Queues',
            key: (queue) => queue.id,
            sort: 'name',
            isReplicated: true,
            columns: [
                { title: 'Queue', cell: ({ id }) => link(id, ['queues', id]), sort: 'name', classes: 'fill' },
                { title: 'State', cell: summaryStatus, classes: 'minor' },
                { title: 'Topics', cell: ({ topics }) => clipped(topics.join(', ')), classes: 'minor name quiet' },
                numbers('Workers', (queue) => queue.members, { sort: 'members', classes: 'minor' }),
                { title: 'Unfinished', cell: lagOf, classes: 'number' },
                { title: 'Oldest unfinished', cell: lagTimeOf, classes: 'number minor' },
                { title: 'Dead letters', cell: deadLettersOf, classes: 'number' },
                { title: 'Actions', cell: redrive, classes: 'number' },
            ],
            empty: noneVisible(
                'queues',
                'A queue is a share group. It appears here when it is created, or when a worker joins it.',
                'raftlog queue create mailers mails',
            ),
        };
    }
}
