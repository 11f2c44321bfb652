import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { pollInterval } from '../../api/intervals';
import type { GroupSummary } from '../../api/shapes';
import { Actions } from '../../parts/actions';
import { dataWarnings } from '../../parts/response';
import { choice, clipped, empty, filterBox, link, noneVisible, type Options, status } from '../../parts/blocks';
import { Listing } from '../../parts/listing';
import { heading, Page } from '../../parts/page';
import { numbers, type Table } from '../../parts/table';
import { parameter } from '../../shell/route';
import { words } from '../../text/format';
import { lagColumns } from './lag';

const states: Options = [
    ['', 'All'],
    ...['Stable', 'Empty', 'PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling'].map(
        (state) => [state, words(state)] as const,
    ),
];

@customElement('rl-groups')
export class GroupsPage extends Page {
    /** If set, lists only the groups that consume this topic, as a tab of the topic's page. */
    @property() topic = '';

    readonly #groups = new Listing<GroupSummary>(
        this,
        () => 'groups',
        () => ({ topic: this.topic, state: parameter('state') }),
        { intervalMs: ({ total = 0 }) => this.intervalMs(total) },
    );
    readonly #actions = new Actions(this);

    /** With a filter, the total does not reveal how many groups were scanned. */
    private intervalMs(total: number): number {
        const leastMs = this.topic ? 10_000 : parameter('q') || parameter('state') ? 5000 : 0;
        return Math.max(leastMs, parameter('sort').endsWith('lag') ? pollInterval.lags(total) : pollInterval.groups(total));
    }

    protected override render() {
        const groups = groupTable(this.#groups.value?.items ?? [], this.topic);
        return html`
            ${this.topic ? nothing : heading('Groups')} ${this.#actions.receipt()}
            <div class="toolbar">${filterBox('Search groups')} ${choice('State', 'state', states)}</div>
            ${dataWarnings(this.#groups)}
            ${this.#groups.show('group', parameter('state') ? { ...groups, empty: empty('No group is in this state') } : groups)}
        `;
    }
}

export function groupTable(groups: readonly GroupSummary[], topic = ''): Table<GroupSummary> {
    const command = `raftlog consume ${topic || 'greetings'} --group readers`;
    return {
        label: 'Groups',
        key: (group) => group.id,
        sort: 'name',
        isReplicated: true,
        columns: [
            { title: 'Group', cell: ({ id }) => link(id, ['groups', id]), sort: 'name', classes: 'fill' },
            { title: 'State', cell: summaryStatus },
            { title: 'Topics', cell: ({ topics }) => clipped(topics.join(', ')), classes: 'minor name quiet' },
            numbers('Members', (group) => group.members, { sort: 'members', classes: 'minor' }),
            ...lagColumns(topic ? 'Lag in all topics' : 'Lag', groups, 'lag'),
        ],
        empty: noneVisible(
            'groups',
            `A consumer group appears here when a consumer joins it or commits offsets${topic ? ' for this topic' : ''}.`,
            command,
        ),
    };
}

/** A share group's `isNearRetention` does not imply deletion: that depends on the topic's `share.retention.policy`. */
export function summaryStatus({ type, state, isNearRetention }: GroupSummary) {
    if (!isNearRetention) return groupStatus(state);
    return type === 'share' ? status('warn', 'Old unfinished records') : status('bad', 'Near retention');
}

export function groupStatus(state: string) {
    return status(state === 'Stable' ? 'good' : state === 'Empty' ? 'quiet' : 'warn', words(state));
}
