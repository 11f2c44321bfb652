import { Directive, directive } from 'lit/directive.js';
import { repeat } from 'lit/directives/repeat.js';

class Recycle extends Directive {
    /** What `repeat` knows the elements of each item by. */
    #places = new Map<unknown, symbol>();

    render<Item>(items: readonly Item[], keyOf: (item: Item) => unknown, draw: (item: Item) => unknown) {
        const keys = new Set(items.map(keyOf));
        const spare = [...this.#places].filter(([key]) => !keys.has(key)).map(([, place]) => place);
        this.#places = new Map([...keys].map((key) => [key, this.#places.get(key) ?? spare.shift() ?? Symbol()]));
        return repeat(items, (item) => this.#places.get(keyOf(item)), draw);
    }
}

/**
 * Like Lit's `repeat`: an item keeps its elements, and so the focus, wherever it moves. But a new item takes over those of one that has
 * gone, which spares the browser more than half of its work for another page of a table.
 */
export const recycle = directive(Recycle) as Recycle['render'];
