import type { ChildPart } from 'lit';
import { Directive, directive } from 'lit/directive.js';
import { repeat } from 'lit/directives/repeat.js';

class Recycle extends Directive {
    /** What `repeat` knows the elements of each item by. */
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
 * Like Lit's `repeat`, but a new item takes over the elements of one that has gone. That spares the browser more than half of its work for
 * another page of a table. Not while the focus is among them: it would pass to another item, or be lost as elements are moved.
 */
export const recycle = directive(Recycle) as Recycle['render'];
