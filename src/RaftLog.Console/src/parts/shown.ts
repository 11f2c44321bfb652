import type { ReactiveController } from 'lit';
import type { View } from './view';

/** Knows whether the user has been shown what comes first in a view. What would hold that up, in the browser or the brokers, waits for it. */
export class FirstShown implements ReactiveController {
    isShown = false;

    /** @param isDrawn Is asked after each drawing of the view. */
    constructor(
        private readonly view: View,
        private readonly isDrawn: () => boolean,
    ) {
        view.addController(this);
    }

    /** For a poll that begins then. */
    thenAsk(path: string): () => string | undefined {
        return () => (this.isShown ? path : undefined);
    }

    hostUpdated(): void {
        if (this.isShown || !this.isDrawn()) return;
        this.view.afterFrame(() => {
            this.isShown = true;
            this.view.requestUpdate();
        });
    }
}
