import { html, nothing } from 'lit';
import { Poll, type PollOptions } from '../api/poll';
import type { Paged } from '../api/shapes';
import { parameter, queryString, refine, type Query } from '../shell/route';
import { plural } from '../text/format';
import { answer } from './answer';
import { empty } from './blocks';
import { FirstShown } from './shown';
import { pager, pageSize, table, type Table } from './table';
import type { View } from './view';

export interface ListingOptions<Answer> extends PollOptions<Answer> {
    /** The number of rows that fit in a window. The first response's other rows are rendered after these are painted. */
    readonly rowsInSight?: number;
}

/** A list that the broker filters, sorts and paginates according to the URL parameters `q`, `sort` and `page`. */
export class Listing<Row, Answer extends Paged<Row> = Paged<Row>> extends Poll<Answer> {
    /** Page tokens only lead forward. After opening a link to a later page, Previous returns to the first page. */
    readonly #previous = new Map<string, string>();
    readonly #rowsInSight: number;
    readonly #firstRows: FirstShown;

    constructor(view: View, resource: () => string, filters: () => Query = () => ({}), options?: ListingOptions<Answer>) {
        const query = () => ({
            search: parameter('q').trim(),
            sort: parameter('sort'),
            limit: pageSize,
            pageToken: parameter('page'),
            ...filters(),
        });
        super(view, () => resource() + queryString(query()), options);
        this.#rowsInSight = options?.rowsInSight ?? 20;
        this.#firstRows = new FirstShown(view, () => this.value !== undefined);
    }

    /** @param summary The pager's text; by default the item count. If it is set, the caller also supplies the "no matches" state. */
    show(noun: string, of: Table<Row>, summary?: string) {
        const excuse = parameter('page') ? `No more ${noun}s` : parameter('q') && `No ${noun} matches`;
        const none = excuse && !summary ? empty(excuse) : of.empty;
        const isCut = !this.#firstRows.isShown && (this.value?.items.length ?? 0) > this.#rowsInSight;
        const content = (list: Answer) => [
            table({ ...of, empty: none }, isCut ? list.items.slice(0, this.#rowsInSight) : list.items),
            this.#pager(list, summary ?? plural(list.total ?? 0, noun)),
        ];
        return html`<div class="card" aria-busy=${isCut || (this.isOutdated && !this.problem)}>${answer(this, content)}</div>`;
    }

    #pager({ items, nextPageToken }: Answer, summary: string) {
        const page = parameter('page');
        if (items.length === 0 && !page && !nextPageToken) return nothing;
        const turn = (to: string) => this.isOutdated || refine({ page: to, open: null });
        const next = (token: string) => {
            if (!this.isOutdated) this.#previous.set(token, page);
            turn(token);
        };
        return pager(summary, {
            Previous: page ? () => turn(this.#previous.get(page) ?? '') : undefined,
            Next: nextPageToken ? () => next(nextPageToken) : undefined,
        });
    }
}
