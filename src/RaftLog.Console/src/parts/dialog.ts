import { html, nothing } from 'lit';
import { state } from 'lit/decorators.js';
import { Problem } from '../api/client';
import { visible } from '../text/decode';
import { notice } from './blocks';
import { View } from './view';

/** A modal dialog that exists while it is open. The browser keeps the focus inside, closes it on Escape, and gives the focus back. */
export abstract class Dialog extends View {
    /** Opens the dialog, and resolves when it is closed. */
    show(): Promise<void> {
        document.body.append(this);
        return new Promise((closed) => this.addEventListener('close', () => closed(this.remove()), { capture: true }));
    }

    protected override firstUpdated(): void {
        this.querySelector('dialog')?.showModal();
        this.listen('hashchange', () => this.close());
    }

    protected close(): void {
        this.querySelector('dialog')?.close();
    }
}

/**
 * A dialog that submits a change. On failure it stays open, keeps the input and shows the error. It cannot be cancelled while the
 * request is in flight, because the request cannot be undone.
 */
export abstract class FormDialog extends Dialog {
    /** The confirmation message, set after a success. */
    receipt = '';

    @state() protected failure = '';
    @state() private isBusy = false;

    protected abstract readonly heading: string;

    /** The text of the button. */
    protected abstract readonly submitLabel: string;

    protected readonly isDestructive: boolean = false;

    /** True if the request changes nothing, so that the user may cancel it. */
    protected readonly isReadOnly: boolean = false;

    protected get isReady(): boolean {
        return true;
    }

    protected abstract fields(): unknown;

    /** Throws a {@link Problem} to show an error. */
    protected abstract submit(): Promise<void>;

    /** Returns the value of the named form control. */
    protected fieldValue(name: string): string {
        return this.querySelector<HTMLInputElement>(`[name=${name}]`)?.value ?? '';
    }

    protected isChecked(name: string): boolean {
        return this.querySelector<HTMLInputElement>(`[name=${name}]`)?.checked ?? false;
    }

    /** Parses the lines of a form control as `name=value` pairs. */
    protected pairs(name: string): [string, string][] {
        return this.fieldValue(name)
            .split('\n')
            .flatMap((line, i): [string, string][] => {
                if (line.trim() === '') return [];
                const at = line.indexOf('=');
                if (at < 1) throw new Problem(400, `Line ${i + 1} of the ${name} must have the form name=value: ${line}`);
                return [[line.slice(0, at).trim(), line.slice(at + 1).trim()]];
            });
    }

    /**
     * Parses a form control as a list of non-negative integers.
     * @param expected Completes the error message "'x' is not …".
     */
    protected integers(name: string, expected: string): number[] {
        const items = this.fieldValue(name)
            .split(/[\s,]+/)
            .filter(Boolean);
        const wrong = items.find((item) => !/^\d+$/.test(item));
        if (wrong) throw new Problem(400, `'${wrong}' is not ${expected}.`);
        return items.map(Number);
    }

    protected override render() {
        const isLocked = this.isBusy && !this.isReadOnly;
        const tone = this.isDestructive ? 'danger' : '';
        return html`
            <dialog
                aria-labelledby="dialog-heading"
                closedby=${isLocked ? 'none' : nothing}
                @cancel=${(event: Event) => isLocked && event.preventDefault()}
            >
                <form @submit=${this.submitted} @input=${() => this.requestUpdate()} autocomplete="off" spellcheck="false">
                    <h2 id="dialog-heading">${visible(this.heading)}</h2>
                    ${this.fields()} ${this.failure ? notice('bad', visible(this.failure)) : nothing}
                    <div class="actions">
                        <button type="button" aria-disabled=${isLocked} @click=${() => isLocked || this.close()}>Cancel</button>
                        <button class="primary ${tone}" aria-disabled=${this.isBusy || !this.isReady}>${this.submitLabel}</button>
                    </div>
                </form>
            </dialog>
        `;
    }

    private async submitted(event: Event): Promise<void> {
        event.preventDefault();
        if (this.isBusy || !this.isReady) return;
        this.isBusy = true;
        this.failure = '';
        try {
            await this.submit();
            this.close();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            this.failure = error.message;
        } finally {
            this.isBusy = false;
        }
    }
}

export function field(label: unknown, control: unknown, hint?: string) {
    return html`
        <label class="field">
            <span>${label}</span>
            ${control}${hint ? html`<small>${hint}</small>` : nothing}
        </label>
    `;
}
