import { html, nothing } from 'lit';
import { customElement, property, state } from 'lit/decorators.js';
import type { Bytes } from '../../api/shapes';
import { tag } from '../../parts/blocks';
import '../../parts/copy';
import { View } from '../../parts/view';
import { asText, detect, fromBase64, hex, hexDump, indented, isJson, visible, type Format } from '../../text/decode';
import { bytes } from '../../text/format';

const formats = { json: 'JSON', text: 'Text', hex: 'Hex' } as const;

/** JSON with more tokens than this is indented, but not highlighted. */
const colouredMax = 5000;

/** A key or a value, as JSON, text or hex. It is only ever set as text, so nothing in it can become markup. */
@customElement('rl-payload')
export class Payload extends View {
    @property() name = '';
    @property({ attribute: false }) bytes: Bytes | null = null;
    @state() private chosen?: Format;

    protected override render() {
        if (!this.bytes?.size) return html`<header><strong>${this.name}</strong>${payloadPreview(this.bytes)}</header>`;
        const { base64, size, isTruncated, decoded } = this.bytes;
        const data = fromBase64(base64);
        const format = this.chosen ?? (decoded?.json ? 'json' : detect(data, isTruncated));
        const text = decoded?.json ?? (this.chosen === 'text' ? undefined : this.bytes.text) ?? asText(data);
        const shown = format === 'hex' ? hexDump(data) : format === 'json' ? json(text) : visible(text);
        const offered = (['json', 'text', 'hex'] as const).filter((one) => one !== 'json' || isJson(text));
        const copied = format === 'hex' ? hex(data) : text;
        const notice = decoded?.problem ?? decoded?.warning;
        const button = (one: Format) =>
            html`<button class="plain" aria-pressed=${one === format} @click=${() => (this.chosen = one)}>${formats[one]}</button>`;
        return html`
            <header>
                <strong>${this.name}</strong>
                <span class=${isTruncated ? 'warn' : 'quiet'}>
                    ${isTruncated ? `the first ${bytes(data.length)} of ` : ''}${bytes(size)}
                </span>
                ${decoded ? tag(`${decoded.schemaType} schema ${decoded.schemaId}`) : nothing}
                <span class="actions" role="group" aria-label="${this.name} as">
                    ${offered.map(button)}
                    ${isTruncated ? nothing : html`<rl-copy what=${this.name.toLowerCase()} .text=${copied}></rl-copy>`}
                </span>
            </header>
            ${notice ? html`<p class="warn">${visible(notice)}</p>` : nothing}
            <pre class=${format} role="group" aria-label=${this.name} tabindex="0">${shown}</pre>
        `;
    }
}

/** Renders the start of a key or a value. Null, empty and the text "null" look different. */
export function payloadPreview(part: Bytes | null, charactersMax = 300) {
    if (!part?.size) return tag(part ? 'empty' : 'null');
    if (part.decoded && part.isTruncated) return tag(`${part.decoded.schemaType} schema ${part.decoded.schemaId}, ${bytes(part.size)}`);
    const data = part.decoded?.json ? new TextEncoder().encode(part.decoded.json) : fromBase64(part.base64);
    const isBinary = detect(data, part.isTruncated) === 'hex';
    const text = isBinary ? hex(data.subarray(0, charactersMax)) : (part.decoded?.json ?? part.text ?? asText(data));
    const rest = part.isTruncated || text.length > charactersMax ? '…' : '';
    return html`<code class="clip ${isBinary ? 'second' : ''}">${visible(text.slice(0, charactersMax)) + rest}</code>`;
}

function json(text: string) {
    const tokens = indented(text);
    if (tokens.length > colouredMax) return tokens.map((token) => token.text).join('');
    return tokens.map((token) => html`<span class="json-${token.kind}">${token.text}</span>`);
}
