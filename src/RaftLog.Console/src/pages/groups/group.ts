import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { History } from '../../api/history';
import { Poll } from '../../api/poll';
import type { Group, Member, Position } from '../../api/shapes';
import { Actions } from '../../parts/actions';
import { renderResponse, dataWarnings } from '../../parts/response';
import { card, clipped, figures, notice, partitionLink } from '../../parts/blocks';
import '../../parts/chart';
import { whole } from '../../parts/completeness';
import { heading, Page } from '../../parts/page';
import { pagedTable, type Table } from '../../parts/table';
import { visible } from '../../text/decode';
import { compact, count, unknown } from '../../text/format';
import { ExplainDialog } from '../explain';
import { deleteGroupDialog, DeleteOffsetsDialog } from './delete';
import { lagColumns, lagOf, lagTimeOf } from './lag';
import { groupStatus } from './list';
import { queuePartitions, queueSummary } from './queue';
import { RedriveDialog } from './redrive';
import { ResetOffsetsDialog } from './reset';

const withoutOffset =
    'Some assigned partitions have no committed offset. Their lag depends on auto.offset.reset, so it is shown as a range.';

const members: Table<Member> = {
    label: 'Members',
    prefix: 'members-',
    key: (member) => member.id,
    columns: [
        { title: 'Client', cell: (member) => clipped(member.clientId), classes: 'name' },
        {
            title: 'Host',
            cell: (member) => html`<code>${member.host.replace(/^\//, '')}</code>`,
            classes: 'minor',
        },
        { title: 'Member', cell: (member) => clipped(member.id), classes: 'fill quiet minor' },
        {
            title: 'Assignment',
            cell: ({ assignment }) => visible(assignment.map((one) => `${one.topic}: ${one.partitions.join(', ')}`).join(' · ')) || 'None',
            classes: 'prose',
        },
    ],
    empty: html`<p class="empty">This group has no active members.</p>`,
};

@customElement('rl-group')
export class GroupPage extends Page {
    @property() name = '';
    @property() section: 'Groups' | 'Queues' = 'Groups';

    readonly #lags = new History<'lag'>();
    readonly #group = new Poll<Group>(this, () => `groups/${encodeURIComponent(this.name)}`, {
        onResponse: ({ lag }) => this.#lags.add({ lag }),
    });
    readonly #actions = new Actions(this, this.#group);

    protected override render() {
        const group = this.#group.value;
        const explain = () => new ExplainDialog(`Consumer lag of ${this.name}`, ['groups', this.name]).show();
        const actions = [
            // Also offered while the coordinator is unavailable, which is one possible cause of lag.
            group || this.#group.problem?.isRetriable ? html`<button @click=${explain}>Explain the lag</button>` : nothing,
            group ? this.changeButtons(group) : nothing,
        ];
        return [
            heading(this.name, { up: this.section, beside: group && groupStatus(group.state), actions }),
            dataWarnings(this.#group),
            this.#actions.receipt(),
            renderResponse(this.#group, (value) => this.content(value)),
        ];
    }

    private content(group: Group) {
        const lines = [{ name: 'records', values: this.#lags.valuesOf('lag') }];
        const isQueue = group.type === 'share';
        const hasNoOffset = !isQueue && group.positions.some(({ committedOffset, lagRange }) => committedOffset === null && lagRange?.max);
        return [
            group.warnings.map((warning) => notice('warn', visible(warning))),
            hasNoOffset ? notice('quiet', withoutOffset) : nothing,
            isQueue
                ? queueSummary(group)
                : figures(
                      ['Lag', lagOf(group), 'records'],
                      ['Oldest unread', lagTimeOf(group)],
                      ['Members', count(group.members.length)],
                      ['Protocol', group.type],
                      ['Assignor', visible(group.assignor || unknown)],
                      ['Coordinator', group.coordinator === null ? unknown : `Broker ${group.coordinator}`],
                  ),
            card(
                'Lag',
                html`<rl-chart label="Lag" steps="whole" .times=${this.#lags.times} .lines=${lines} .format=${compact}></rl-chart>`,
                'since this page was opened',
            ),
            isQueue ? queuePartitions(group) : card('Offsets', pagedTable(positions(group), group.positions, whole)),
            card('Members', pagedTable(members, group.members, whole)),
        ];
    }

    private changeButtons(group: Group) {
        const { id, positions, deadLetters } = group;
        const topics = [...new Set(positions.map((position) => position.topic))];
        const offsetButtons = [
            this.#actions.button('Reset offsets', () => new ResetOffsetsDialog(group, topics)),
            this.#actions.button('Delete offsets', () => new DeleteOffsetsDialog(group, topics)),
        ];
        return [
            deadLetters ? this.#actions.button('Redrive', () => new RedriveDialog(id)) : nothing,
            topics.length > 0 ? offsetButtons : nothing,
            this.#actions.button('Delete', () => deleteGroupDialog(group), [this.section.toLowerCase()]),
        ];
    }
}

function positions(group: Group): Table<Position> {
    const clients = new Map(group.members.map((member) => [member.id, member.clientId]));
    const nameOf = ({ topic, partition }: Position) => `${topic}-${partition}`;
    const nextRecords = (one: Position) => partitionLink(one, { partition: one.partition, from: 'offset', at: one.committedOffset });
    return {
        label: 'Offsets',
        key: nameOf,
        sort: 'name',
        columns: [
            { title: 'Partition', cell: nextRecords, sort: 'name', order: nameOf, classes: 'fill' },
            { title: 'Consumer', cell: ({ member }) => clipped(clients.get(member ?? '') ?? unknown), classes: 'name minor quiet' },
            { title: 'Committed', cell: (one) => one.committedOffset ?? unknown, classes: 'number' },
            { title: 'End offset', cell: (one) => one.endOffset ?? unknown, classes: 'number minor' },
            ...lagColumns('Lag', group.positions, 'lag'),
        ],
        empty: html`<p class="empty">This group has committed no offsets.</p>`,
    };
}
