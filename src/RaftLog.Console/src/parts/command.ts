import { html } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { visible } from '../text/decode';
import './copy';
import { View } from './view';

const serverChanged = 'rl-server';
let server: string | null = null;

/** Called by the app shell, which polls the cluster's bootstrap server on every page. */
export function setBootstrapServer(address: string | null): void {
    if (address === server) return;
    server = address;
    dispatchEvent(new Event(serverChanged));
}

/** Adds `-b` to a command, or to advice that ends with one. Otherwise the command would target the cluster in the user's profile. */
export function withBootstrapServer(text: string): string {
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
        const text = withBootstrapServer(this.text);
        return html`<code>${visible(text)}</code><rl-copy what="command" .text=${text}></rl-copy>`;
    }
}
