import { html, nothing } from 'lit';
import { visit } from '../shell/route';
import { visible } from '../text/decode';
import { notice } from './blocks';
import type { FormDialog } from './dialog';
import { icon } from './icons';
import type { View } from './view';

/** The receipt of a deletion, for the page that replaces the page of the deleted resource. */
let forwardedReceipt = '';

/** Opens a page's dialogs. After each one, it shows the dialog's receipt and reloads the page's data. */
export class Actions {
    #receipt = forwardedReceipt;

    constructor(
        private readonly view: View,
        private readonly data?: { refresh(): Promise<void> },
    ) {
        forwardedReceipt = '';
    }

    receipt() {
        return this.#receipt ? notice('good', visible(this.#receipt)) : nothing;
    }

    /** @param leaveTo The page to visit after a success, if the dialog deletes what this page shows. */
    button(label: string, dialog: () => FormDialog, leaveTo?: readonly string[]) {
        return html`<button class=${leaveTo ? 'bad' : nothing} @click=${() => this.#open(dialog(), leaveTo)}>${label}</button>`;
    }

    createButton(label: string, dialog: () => FormDialog) {
        return html`<button class="primary" @click=${() => this.#open(dialog())}>${icon('plus')}${label}</button>`;
    }

    /** @param subject Follows the label for screen readers, to identify the row. */
    rowButton(label: string, subject: string, dialog: () => FormDialog) {
        return html`<button class="link" aria-label="${label} ${visible(subject)}" @click=${() => this.#open(dialog())}>${label}</button>`;
    }

    async #open(dialog: FormDialog, leaveTo?: readonly string[]): Promise<void> {
        await dialog.show();
        if (!this.view.isConnected) return;
        if (dialog.receipt && leaveTo) {
            forwardedReceipt = dialog.receipt;
            return visit(leaveTo);
        }
        this.#receipt = dialog.receipt;
        this.view.requestUpdate();
        await this.data?.refresh();
    }
}

/** The cell content for a row's buttons. */
export function rowActions(...buttons: unknown[]) {
    return html`<span class="beside row-actions">${buttons}</span>`;
}
