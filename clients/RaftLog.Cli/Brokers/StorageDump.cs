using System.Text;
using System.Text.Json;
using RaftLog.Cli.Records;
using RaftLog.Records;
using RaftLog.Storage.Inspection;

namespace RaftLog.Cli.Brokers;

/// <summary><c>raftlog broker storage dump</c></summary>
internal sealed class StorageDump : Verb
{
    private const int BatchBytesMax = 256 << 20;
    private const string Heading =
        "       INDEX    TERM  KIND                OFFSET  RECORDS        SIZE  APPENDED                  DETAIL";

    private readonly Argument<string> _folder = Values.NameArgument("folder", "A broker's data directory.");
    private readonly Argument<string> _log = Values.NameArgument(
        "log",
        "A partition such as orders-0, or the name of its directory."
    );
    private readonly Option<bool> _records = new("--records") { Description = "Also print the records in each batch." };
    private readonly Option<long?> _from = Values.Of<long?>(
        "--from-offset",
        "N",
        "Start at the entry that contains this offset.",
        static text => Values.ParseNumber(text, 0)
    );
    private readonly Option<int?> _count = Values.Number("--count", "Stop after N entries.", 1, int.MaxValue, "-n");

    public StorageDump()
        : base(
            "dump",
            "Print the entries of one log from its segment files.\nThis command is read-only and continues past corrupt entries. Uncommitted and aborted entries are included.",
            "raftlog broker storage dump .raftlog/node-1 orders-0 --records"
        )
    {
        Add(_folder);
        Add(_log);
        Add(_records);
        Add(_from);
        Add(_count);
    }

    internal override Task RunAsync(Invocation run)
    {
        var folder = run.CliEnvironment.FullPath(run.Get(_folder));
        var directory = new DirectoryInspection(StorageFolders.OpenDataDirectory(folder));
        var log = Find(directory.Logs, run.Get(_log), folder);
        if (StorageFolders.IsInUse(folder))
            run.Terminal.WriteInfo(
                "A broker is running in this directory. Its concurrent writes and deletions may be reported as corruption."
            );
        var (from, remaining, hasRecords) = (run.Get(_from) ?? 0, run.Get(_count) ?? long.MaxValue, run.Get(_records));
        run.Output.Begin("EntryList");
        if (run.Output.IsHumanReadable && !run.Terminal.IsQuiet)
            WriteLine(run, Heading);
        var summary = directory.Inspect(log, (entry, payload) =>
        {
            run.Token.ThrowIfCancellationRequested();
            if (entry.Entry.BaseOffset.Value < from && entry.Entry.BaseOffset.Value + entry.Entry.RecordSpan <= from)
                return true;
            Print(run, RowOf(entry, payload, hasRecords));
            return --remaining > 0;
        });
        run.Output.Flush();
        run.Terminal.WriteLines(summary.Findings.Select(static finding => finding.ToString()));
        return summary.Findings.Any(static finding => finding.IsCorruption)
            ? throw StorageFolders.CorruptionError(log, summary.Findings)
            : Task.CompletedTask;
    }

    /// <summary>
    /// Finds a log's folder. Its name is the partition followed by the topic id, so a recreated topic may have two
    /// matches.
    /// </summary>
    private static string Find(IReadOnlyList<string> logs, string name, string folder)
    {
        name = Path.TrimEndingDirectorySeparator(name);
        List<string> found = logs.Contains(name)
            ? [name]
            :
            [
                .. logs.Where(log =>
                    log.LastIndexOf('.') == name.Length && log.StartsWith(name, StringComparison.Ordinal)
                ),
            ];
        return found is [var one]
            ? one
            : throw new CliException(
                found.Count == 0 ? ExitCode.NotFound : ExitCode.Conflict,
                $"The log {name} cannot be found.",
                found.Count == 0
                    ? $"{folder} has no log with that name."
                    : $"The name is ambiguous. It matches {string.Join(", ", found)}.",
                $"List the logs: raftlog broker storage verify {folder} -o wide"
            );
    }

    private static Row RowOf(in StoredEntry stored, ReadOnlySpan<byte> payload, bool hasRecords)
    {
        var entry = stored.Entry;
        var isData = entry.Kind == EntryKind.Data;
        var row = new Row
        {
            { "index", entry.Index.Value },
            { "term", entry.Term.Value },
            { "kind", JsonNamingPolicy.KebabCaseLower.ConvertName(entry.Kind.ToString()) },
            { "offset", entry.BaseOffset.Value },
            { "recordCount", isData ? new RecordBatchHeader(payload).RecordsCount : 0 },
            { "sizeBytes", Cell.Bytes(payload.Length) },
            { "appended", TimeOf(entry.AppendTimeMs) },
            { "batch", isData ? BatchOf(payload) : null },
            { "file", stored.Path },
            { "position", stored.Position },
        };
        if (hasRecords)
            row.Add("records", Cell.Table(isData ? RecordsOf(payload) : []));
        return row;
    }

    private static Row BatchOf(ReadOnlySpan<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        var row = new Row { { "compression", header.Codec.ToString().ToLowerInvariant() } };
        if (header.ProducerId == RecordBatchHeader.NoProducerId)
            return row;
        row.Add("producer", header.ProducerId);
        row.Add("epoch", header.ProducerEpoch);
        row.Add("sequence", header.BaseSequence);
        if (header.IsTransactional)
            row.Add(
                "transaction",
                header.IsControl && ControlBatch.TryRead(batch, out var marker)
                    ? marker.Type.ToString().ToLowerInvariant()
                    : "data"
            );
        return row;
    }

    private static List<Row> RecordsOf(ReadOnlySpan<byte> batch)
    {
        var rows = new List<Row>();
        using var reader = new RecordBatchReader(batch, BatchBytesMax);
        var header = reader.Header;
        var records = reader.Records;
        while (!header.IsControl && records.MoveNext())
        {
            var record = records.Current;
            var headers = new List<RecordHeader>();
            foreach (var one in record.Headers)
                headers.Add(new RecordHeader(Encoding.UTF8.GetString(one.Key), one.Value.ToArray()));
            var timestamp =
                header.TimestampType == TimestampType.LogAppendTime
                    ? header.MaxTimestamp
                    : header.BaseTimestamp + record.TimestampDelta;
            var row = new Row
            {
                { "offset", header.BaseOffset.Value + record.OffsetDelta },
                { "timestamp", TimeOf(timestamp) },
            };
            rows.Add(RecordJson.WithContent(row, record.Key.ToArray(), record.Value.ToArray(), headers));
        }

        var fault = reader.Fault != RecordFault.None ? reader.Fault : records.Fault;
        if (fault != RecordFault.None)
            rows.Add(new Row { { "unreadable", fault.ToString() } });
        return rows;
    }

    private static DateTimeOffset? TimeOf(long milliseconds) =>
        milliseconds >= 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
            : null;

    /// <summary>Uses fixed column widths, because a log is too long to measure before printing.</summary>
    private static void Print(Invocation run, Row row)
    {
        run.Output.Add(row);
        if (!run.Output.IsHumanReadable)
            return;
        var cells = row.ToDictionary(static part => part.Name, static part => part.Value);
        var location = run.Output.IsWide ? $" file={Of("file")} position={Of("position")}" : "";
        WriteLine(
            run,
            $"{Of("index"), 12}  {Of("term"), 6}  {Of("kind"), -13} {Of("offset"), 12}  {Of("recordCount"), 7}  {Of("sizeBytes"), 10}  {Of("appended"), -24}  {Of("batch")}{location}"
        );
        foreach (var record in cells.GetValueOrDefault("records").Items)
            WriteLine(run, $"{"", 14}{record.Text}");

        string Of(string name) => cells[name].Text;
    }

    private static void WriteLine(Invocation run, string line) =>
        run.Output.Raw.Write(Encoding.UTF8.GetBytes(SafeText.Escape(line) + "\n"));
}
