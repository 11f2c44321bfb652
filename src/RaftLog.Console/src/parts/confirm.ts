import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { visible } from '../text/decode';
import { field, FormDialog } from './dialog';

export interface Confirmation {
    readonly heading: string;
    readonly submitLabel: string;
    /** The effect of the change, in complete sentences. */
    readonly consequence: string;
    /** A name that the user must type, for a change that destroys data. */
    readonly typedName?: string;
    readonly apply: () => Promise<unknown>;
    readonly receipt: string;
}

/** Asks before a destructive change. The initial focus is never on the button that applies the change. */
@customElement('rl-confirm')
export class ConfirmDialog extends FormDialog {
    protected override readonly heading: string;
    protected override readonly submitLabel: string;
    protected override readonly isDestructive = true;

    constructor(private readonly change: Confirmation) {
        super();
        this.heading = change.heading;
        this.submitLabel = change.submitLabel;
    }

    protected override get isReady(): boolean {
        return confirms(this.fieldValue('confirmation'), this.change.typedName ?? '');
    }

    protected override fields() {
        const { consequence, typedName } = this.change;
        return html`<p>${visible(consequence)}</p>${typedName ? confirmationField(typedName) : nothing}`;
    }

    protected override async submit(): Promise<void> {
        await this.change.apply();
        this.receipt = this.change.receipt;
    }
}

export function confirmationField(name: string) {
    return field(html`Type <code>${visible(name)}</code> to confirm`, html`<input name="confirmation" autocapitalize="off" />`);
}

/** Compares with the name as it is displayed, because a group id can contain characters that cannot be typed. */
export function confirms(typed: string, name: string): boolean {
    const displayed = (text: string) => visible(text).replace(/\s+/g, ' ').trim();
    return displayed(typed) === displayed(name);
}
