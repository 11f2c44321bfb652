import type { ChildPart } from 'lit';
import { Directive, directive } from 'lit/directive.js';
import { repeat } from 'lit/directives/repeat.js';

class Recycle extends Directive {
    /** Maps each item's key to the key that `repeat` uses for its elements. */
    #places = new Map<unknown, symbol>();
    #hasFocus = false;

    override update(part: ChildPart, values: Parameters<this['render']>) {
        this.#hasFocus = part.parentNode.contains(document.activeElement);
        return super.update(part, values);
    }

    render<Item>(items: readonly Item[], keyOf: (item: Item) => unknown, draw: (item: Item) => unknown) {
        const keys = new Set(items.map(keyOf));
        const spare = this.#hasFocus ? [] : [...this.#places].filter(([key]) => !keys.has(key)).map(([, place]) => place);
        this.#places = new Map([...keys].map((key) => [key, this.#places.get(key) ?? spare.shift() ?? Symbol()]));
        return repeat(items, (item) => this.#places.get(keyOf(item)), draw);
    }
}

/**
 * Like Lit's `repeat`, but a new item reuses the elements of a removed item, which more than halves the cost of paging a table.
 * Reuse is disabled while the list has the focus, which would otherwise jump to another item or be lost.
 */
export const recycle = directive(Recycle) as Recycle['render'];
