namespace RaftLog.Cli.Records;

/// <summary>Counts the acknowledged records of a topic by partition, and prints them.</summary>
internal sealed class WrittenRecords(string topic)
{
    private const string Kind = "RecordsWritten";

    private readonly SortedDictionary<int, (long Records, long First, long Last)> _partitions = [];

    internal long Count { get; private set; }

    /// <summary>Prints the result of <c>--dry-run</c>.</summary>
    internal static void PrintPlanned(Invocation run, string topic, long records, string message) =>
        run.Output.ItemWithMessage(
            Kind,
            new Row
            {
                { "topic", topic },
                { "records", records },
                { "partitions", Cell.Table([]) },
                { "status", "planned" },
            },
            message
        );

    internal void Add(int partition, long firstOffset, int count)
    {
        var (records, first, _) = _partitions.GetValueOrDefault(partition, (0, firstOffset, 0));
        _partitions[partition] = (records + count, first, firstOffset + count - 1);
        Count += count;
    }

    internal string Progress() => $"{DisplayFormat.Count(Count, "record")} written";

    /// <param name="succeeded">False if the command fails afterwards.</param>
    /// <param name="addFields">Adds the command's own fields to the machine-readable result.</param>
    internal void Print(Invocation run, bool succeeded, Action<Row> addFields)
    {
        var partitions = _partitions.Select(static p => new Row
        {
            { "partition", p.Key },
            { "records", p.Value.Records },
            { "firstOffset", p.Value.First },
            { "lastOffset", p.Value.Last },
        });
        var row = new Row
        {
            { "topic", topic },
            { "records", Count },
            { "partitions", Cell.Table(partitions) },
            { "status", succeeded ? "done" : "failed" },
        };
        var where =
            Count == 1 ? $", partition {_partitions.Keys.Single()}, offset {_partitions.Values.Single().First}" : "";
        List<string> lines =
        [
            $"Wrote {DisplayFormat.Count(Count, "record")} to topic {topic}{where}.",
            .. run.Output.IsWide ? Table.FormatNested(row, isWide: true) : [],
        ];
        addFields(row);
        run.Output.ItemWithMessage(Kind, row, run.Terminal.IsQuiet ? [] : lines);
    }
}
