import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post } from '../../api/client';
import type { Quotas } from '../../api/management';
import { rowActions } from '../../parts/actions';
import { clipped, empty } from '../../parts/blocks';
import { ConfirmDialog } from '../../parts/confirm';
import { ListPage } from '../../parts/list-page';
import type { Column, Table } from '../../parts/table';
import { QuotasDialog } from './edit-quotas';
import { entityName, quotaKinds, type QuotaKind } from './quota-terms';

@customElement('rl-quotas')
export class QuotasPage extends ListPage<Quotas> {
    protected override readonly noun = 'quota';

    protected override createButton() {
        return this.actions.createButton('Set quotas', () => new QuotasDialog());
    }

    protected override table(): Table<Quotas> {
        const buttons = (quotas: Quotas) =>
            rowActions(
                this.actions.rowButton('Edit', `the quotas of ${entityName(quotas.entity)}`, () => new QuotasDialog(quotas)),
                this.actions.rowButton('Delete', `the quotas of ${entityName(quotas.entity)}`, () => deleteDialog(quotas)),
            );
        return {
            label: 'Quotas',
            key: ({ entity }) => JSON.stringify(entity),
            columns: [
                { title: 'Entity', cell: ({ entity }) => clipped(entityName(entity)), classes: 'fill' },
                ...quotaKinds.map(limitColumn),
                { title: 'Actions', cell: buttons, classes: 'number' },
            ],
            empty: empty('No quotas yet', 'A quota limits the traffic of a user or a client id, or the connection rate of an IP address.'),
        };
    }
}

function limitColumn({ key, title, format }: QuotaKind): Column<Quotas> {
    const cell = ({ values: { [key]: limit } }: Quotas) => (limit === undefined ? html`<span class="quiet">Not set</span>` : format(limit));
    return { title, cell, classes: 'number' };
}

function deleteDialog({ entity, values }: Quotas): ConfirmDialog {
    return new ConfirmDialog({
        heading: `Delete the quotas of ${entityName(entity)}`,
        submitLabel: 'Delete the quotas',
        consequence: 'The next less specific quota will apply. Without one, the clients are not throttled.',
        apply: () => post('quotas', { entity, delete: Object.keys(values) }),
        receipt: `Deleted the quotas of ${entityName(entity)}.`,
    });
}
