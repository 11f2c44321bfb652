import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vite';

const licenses = 'licenses.txt';

/** Vite gathers the licences of scripts only. */
const fontLicenses = {
    name: 'font-licenses',
    writeBundle({ dir }) {
        for (const font of ['@fontsource-variable/geist', '@fontsource-variable/geist-mono']) {
            const read = (file) => readFileSync(new URL(`node_modules/${font}/${file}`, import.meta.url), 'utf8');
            const [text, { version }] = [read('LICENSE'), JSON.parse(read('package.json'))];
            appendFileSync(join(dir, licenses), `\n## ${font} - ${version} (OFL-1.1)\n\n${text.replaceAll('\r', '').trim()}\n`);
        }
    },
};

export default defineConfig({
    // Relative URLs, so that the console also works under a reverse proxy's path prefix.
    base: './',
    plugins: [fontLicenses],
    build: {
        outDir: '../RaftLog.Server.AdminApi/Console/dist',
        emptyOutDir: true,
        target: ['chrome123', 'firefox128', 'safari17.5'],
        // The content security policy forbids data: URLs.
        assetsInlineLimit: 0,
        modulePreload: { polyfill: false },
        license: { fileName: licenses },
    },
    test: { environment: 'happy-dom', unstubGlobals: true },
    server: { proxy: { '/api': process.env.RAFTLOG_ADMIN ?? 'http://localhost:9644' } },
});
