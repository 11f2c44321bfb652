import { html, nothing } from 'lit';
import { customElement, property, state } from 'lit/decorators.js';
import { icon } from './icons';
import { View } from './view';

/** A button that copies a text. Browsers have a clipboard only for localhost and HTTPS; elsewhere there is no button. */
@customElement('rl-copy')
export class CopyButton extends View {
    @property() what = '';
    @property({ attribute: false }) text = '';
    @state() private outcome: 'Copied' | 'Not allowed' | '' = '';

    protected override render() {
        if (!isSecureContext) return nothing;
        return html`
            <button type="button" class="plain" aria-label="Copy the ${this.what}" @click=${this.copy} @blur=${() => (this.outcome = '')}>
                ${icon(this.outcome === 'Copied' ? 'check' : 'copy')}
                <span role="status" class=${this.outcome === 'Not allowed' ? '' : 'unseen'}>${this.outcome}</span>
            </button>
        `;
    }

    private async copy() {
        this.outcome = await navigator.clipboard.writeText(this.text).then(
            () => 'Copied' as const,
            () => 'Not allowed' as const,
        );
    }
}
