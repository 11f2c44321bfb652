import type { ReactiveController } from 'lit';
import type { View } from './view';

/** Tracks whether a view's primary content has been painted, so that secondary rendering and requests can wait for it. */
export class FirstPaint implements ReactiveController {
    isShown = false;

    /** @param isDrawn Evaluated after each render of the view. */
    constructor(
        private readonly view: View,
        private readonly isDrawn: () => boolean,
    ) {
        view.addController(this);
    }

    /** Returns a path function for a poll that starts after the first paint. */
    deferredPath(path: string): () => string | undefined {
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
