import { readdirSync, readFileSync } from 'node:fs';

/**
 * Runs `work`, and says what some processes did meanwhile, by the counts of Linux's scheduler.
 * @returns `seconds`, and for each process the milliseconds on a processor (`ms`) and how often one of its threads got one (`turns`).
 */
export async function during(pids, work) {
    const [before, started] = [pids.map(threadsOf), performance.now()];
    await work();
    const [after, seconds] = [pids.map(threadsOf), (performance.now() - started) / 1000];

    // A thread that has ended takes its counts with it. .NET ends those that had nothing to do for 20 seconds.
    const growth = (name) =>
        after.map((threads, i) => [...threads].reduce((sum, [id, now]) => sum + now[name] - (before[i].get(id)?.[name] ?? 0), 0));
    return { seconds, ms: growth('ms'), turns: growth('turns') };
}

/** `schedstat` counts nanoseconds, where the process's `stat` counts hundredths of a second. */
function threadsOf(pid) {
    const threads = new Map();
    for (const id of readdirSync(`/proc/${pid}/task`)) {
        try {
            const [ns, , turns] = readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ').map(Number);
            threads.set(id, { ms: ns / 1e6, turns });
        } catch (error) {
            if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error;
        }
    }
    return threads;
}
