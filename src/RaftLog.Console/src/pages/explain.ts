import { html, nothing } from 'lit';
import { customElement, state } from 'lit/decorators.js';
import { get, Problem } from '../api/client';
import type { Cause, Explanation } from '../api/shapes';
import { dataWarnings } from '../parts/response';
import { commandLine, notice, severity } from '../parts/blocks';
import { withBootstrapServer } from '../parts/command';
import { Dialog } from '../parts/dialog';
import { visible } from '../text/decode';
import { duration } from '../text/format';

/** Shows a diagnosis from the explain API. Sampling takes seconds, so it runs only on demand and is never polled. */
@customElement('rl-explain')
export class ExplainDialog extends Dialog {
    /** Undefined while the brokers are sampling. */
    @state() private outcome?: Explanation | Problem;

    /** @param subject The path segments after `api/v1/explain/`. */
    constructor(
        private readonly heading: string,
        private readonly subject: readonly (string | number)[],
    ) {
        super();
    }

    override connectedCallback(): void {
        super.connectedCallback();
        void this.load();
    }

    protected override render() {
        const { outcome } = this;
        return html`
            <dialog class="explanation" aria-labelledby="dialog-heading">
                <div class="stack">
                    <h2 id="dialog-heading">${visible(this.heading)}</h2>
                    <div class="stack" aria-live="polite">
                        ${outcome ? renderOutcome(outcome) : html`<p class="quiet">Sampling the brokers for a few seconds…</p>`}
                    </div>
                    <div class="actions">
                        <button aria-disabled=${!outcome} @click=${() => outcome && this.load()}>Sample again</button>
                        <button autofocus @click=${this.close}>Close</button>
                    </div>
                </div>
            </dialog>
        `;
    }

    private async load(): Promise<void> {
        this.outcome = undefined;
        const path = `explain/${this.subject.map(encodeURIComponent).join('/')}`;
        this.outcome = await get<Explanation>(path, this.disconnectSignal).catch((problem: Problem) => problem);
    }
}

function renderOutcome(outcome: Explanation | Problem) {
    if (outcome instanceof Problem) return notice('bad', visible(outcome.message));
    return html`
        <p>${visible(outcome.answer)}</p>
        ${outcome.causes.map(cause)} ${dataWarnings({ value: outcome, at: 0 })}
        <p class="quiet">Sampled for ${duration(outcome.watchedMs)}.</p>
    `;
}

function cause({ severity: level, message, evidence, advice, command }: Cause) {
    return html`
        <section class="cause">
            ${severity(level)}
            <h3>${visible(message)}</h3>
            <ul class="quiet">
                ${evidence.map((seen) => html`<li>${visible(seen)}</li>`)}
            </ul>
            <p>${visible(withBootstrapServer(advice))}</p>
            ${command ? commandLine(command) : nothing}
        </section>
    `;
}
