import { html } from 'lit';
import { state } from 'lit/decorators.js';
import { Problem } from '../api/client';
import { FormDialog } from './dialog';

/** The delay before retrying a preview that is temporarily blocked, for example by consumers that are still stopping. */
const retryMs = 2000;

/** A dialog that shows the result of a dry run, and repeats the dry run whenever the form changes. */
export abstract class PreviewDialog<Preview> extends FormDialog {
    @state() protected preview?: Preview;
    #previews = 0;

    /** Returns undefined while the form is incomplete. Throws a {@link Problem} for invalid input. */
    protected abstract request(): object | undefined;

    protected abstract send(request: object): Promise<Preview>;

    /** True if the change is not possible yet, so that the dry run must be repeated. */
    protected isBlocked(_preview: Preview): boolean {
        return false;
    }

    protected override firstUpdated(): void {
        super.firstUpdated();
        // Typing the confirmation must not replace the preview that the user is confirming.
        this.addEventListener('input', ({ target }) => (target as HTMLInputElement).name === 'confirmation' || this.restartPreview());
        void this.restartPreview();
    }

    protected async restartPreview(): Promise<void> {
        const generation = ++this.#previews;
        this.preview = undefined;
        this.failure = '';
        await this.updateComplete;
        await this.loadPreview(generation);
    }

    /** Parses the control named `partitions`. Returns undefined for all partitions. */
    protected selectedPartitions(): number[] | undefined {
        const partitions = this.integers('partitions', 'a partition number. Enter a list such as 0, 2, or leave the field empty for all');
        return partitions.length > 0 ? partitions : undefined;
    }

    /** If several previews are in flight, only the latest is shown. */
    private async loadPreview(generation: number): Promise<void> {
        const isLatest = () => generation === this.#previews && this.isConnected;
        const again = () => setTimeout(() => isLatest() && this.loadPreview(generation), retryMs);
        try {
            const request = this.request();
            const preview = request && (await this.send({ ...request, dryRun: true }));
            if (!preview || !isLatest()) return;
            [this.preview, this.failure] = [preview, ''];
            if (this.isBlocked(preview)) again();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (!isLatest()) return;
            this.failure = error.message;
            if (error.isRetriable) again();
        }
    }
}

/** A value before and after a change. */
export function change(before: string, after: string) {
    return html`<span class="quiet">${before} →</span> ${after}`;
}
