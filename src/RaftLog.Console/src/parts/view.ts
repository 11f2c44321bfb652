import { LitElement } from 'lit';

/** An element of the console. It has no shadow root: one style sheet serves all, and labels find their controls. */
export abstract class View extends LitElement {
    #presence = new AbortController();

    protected override createRenderRoot(): HTMLElement {
        return this;
    }

    override connectedCallback(): void {
        this.#presence = new AbortController();
        super.connectedCallback();
    }

    override disconnectedCallback(): void {
        super.disconnectedCallback();
        this.#presence.abort();
    }

    /** Is aborted when this element leaves the page. */
    protected get presence(): AbortSignal {
        return this.#presence.signal;
    }

    /** For work that is not to hold up what can be shown already. A hidden tab has no frames, so there it waits. */
    afterFrame(work: () => void): void {
        const { presence } = this;
        requestAnimationFrame(() => setTimeout(() => presence.aborted || work()));
    }

    /** Listens to `window` until this element leaves the page. */
    protected listen(type: string, listener: (event: Event) => void): void {
        addEventListener(type, listener, { signal: this.presence });
    }
}
