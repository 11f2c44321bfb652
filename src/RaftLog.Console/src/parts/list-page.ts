import { html, nothing } from 'lit';
import { pollInterval } from '../api/intervals';
import type { Paged } from '../api/shapes';
import type { Query } from '../shell/route';
import { Actions } from './actions';
import { filterBox } from './blocks';
import { Listing } from './listing';
import { heading, Page } from './page';
import { dataWarnings } from './response';
import type { Table } from './table';

/** A page with one searchable list, and dialogs that change the list. */
export abstract class ListPage<Row, Result extends Paged<Row> = Paged<Row>> extends Page {
    /** The name of one row. Its lowercase plural is the API route. */
    protected abstract readonly noun: string;

    protected readonly list = new Listing<Row, Result>(
        this,
        () => `${this.noun.toLowerCase()}s`,
        () => this.filters(),
        {
            intervalMs: ({ total = 0 }) => pollInterval.items(total),
        },
    );
    protected readonly actions = new Actions(this, this.list);

    /** The table's label is also the page's title. */
    protected abstract table(): Table<Row>;

    /** The API parameters for the controls of {@link filterControls}. */
    protected filters(): Query {
        return {};
    }

    protected filterControls(): unknown {
        return nothing;
    }

    protected createButton(): unknown {
        return nothing;
    }

    protected notices(): unknown {
        return nothing;
    }

    protected override render() {
        const table = this.table();
        return html`
            ${heading(table.label, { actions: this.list.value ? this.createButton() : nothing })}
            <div class="toolbar">${filterBox(`Search ${this.noun}s`)} ${this.filterControls()}</div>
            ${dataWarnings(this.list)} ${this.notices()} ${this.actions.receipt()} ${this.list.show(this.noun, table)}
        `;
    }
}
