import { html } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { visible } from '../text/decode';
import './copy';
import { View } from './view';

const serverChanged = 'rl-server';
let server: string | null = null;

/** The frame learns on every page where Kafka's clients reach this cluster. */
export function noteServer(address: string | null): void {
    if (address === server) return;
    server = address;
    dispatchEvent(new Event(serverChanged));
}

/** A command, or advice that ends with one, naming this cluster: pasted without that, it would go to that of the user's profile. */
export function leadHere(text: string): string {
    const address = server && (/^[\w.:-]+$/.test(server) ? server : `'${server.replaceAll("'", '')}'`);
    return address ? text.replace(/(?<=^|[|:] )raftlog /, (program) => `${program}-b ${address} `) : text;
}

/** A command to copy. */
@customElement('rl-command')
export class Command extends View {
    @property({ attribute: false }) text = '';

    override connectedCallback(): void {
        super.connectedCallback();
        this.classList.add('command');
        this.listen(serverChanged, () => this.requestUpdate());
    }

    protected override render() {
        const text = leadHere(this.text);
        return html`<code>${visible(text)}</code><rl-copy what="command" .text=${text}></rl-copy>`;
    }
}
