using System.IO.Compression;
using System.Text;

namespace RaftLog.Cli.Debugging;

/// <summary>
/// Builds the debug bundle's zip file. Bundles are taken from unhealthy clusters, so a failed part is recorded and does
/// not stop the others. Thread-safe.
/// </summary>
internal sealed class Bundle(CancellationToken ct)
{
    private static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _missing = new(StringComparer.Ordinal);

    internal IReadOnlyDictionary<string, string> Missing => _missing;

    internal IEnumerable<string> Files => _files.Keys;

    /// <summary>Adds a list in the format of <c>--output json</c>.</summary>
    internal void Add(string name, string kind, params IEnumerable<Row> rows) => AddFile(name, JsonOf(kind, rows));

    /// <inheritdoc cref="Add"/>
    internal Task AddAsync(string name, string kind, Func<CancellationToken, Task<IEnumerable<Row>>> fetch) =>
        TryAddAsync(name, async timeout => JsonOf(kind, await fetch(timeout)));

    internal Task AddTextAsync(string name, Func<CancellationToken, Task<string>> fetch) =>
        TryAddAsync(name, async timeout => Encoding.UTF8.GetBytes(await fetch(timeout)));

    internal void MarkMissing(string name, string why)
    {
        lock (_gate)
            _missing[name] = why;
    }

    /// <summary>
    /// Writes a new file that only its owner can read, because it contains topic names, users and addresses.
    /// </summary>
    /// <returns>The file size in bytes.</returns>
    internal long Save(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new FileStream(path, options);
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var (name, bytes) in _files)
            {
                using var entry = zip.CreateEntry(name).Open();
                entry.Write(bytes);
            }
        }

        return file.Length;
    }

    private static byte[] JsonOf(string kind, IEnumerable<Row> rows)
    {
        using var bytes = new MemoryStream();
        using var json = new JsonResult(bytes, isLines: false);
        json.Begin(kind, isList: true);
        foreach (var row in rows)
            json.Add(row);
        json.End(summary: [], error: null);
        return bytes.ToArray();
    }

    private void AddFile(string name, byte[] bytes)
    {
        lock (_gate)
            _files[name] = bytes;
    }

    private async Task TryAddAsync(string name, Func<CancellationToken, Task<byte[]>> fetch)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(PartTimeout);
        try
        {
            AddFile(name, await fetch(timeout.Token));
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            MarkMissing(name, $"Timed out after {DisplayFormat.Duration(PartTimeout)}.");
        }
        catch (Exception e) when (Failures.Translate(e) is { } failure)
        {
            MarkMissing(name, $"{failure.Message} {failure.Reason}");
        }
    }
}
