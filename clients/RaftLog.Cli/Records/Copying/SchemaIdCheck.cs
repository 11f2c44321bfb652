using System.Text;
using System.Text.Json;
using RaftLog.Cli.Schemas;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Records;
using RaftLog.Schemas;

namespace RaftLog.Cli.Records.Copying;

/// <summary>
/// Warns of copied schema ids that the target cluster's registry lacks, or has given to other schemas. It does not stop
/// the copy, because the target's consumers may use the source's registry.
/// </summary>
/// <param name="run">The command, whose connection is to the source.</param>
/// <param name="target">The connection to the target.</param>
/// <param name="topic">The source topic.</param>
internal sealed class SchemaIdCheck(Invocation run, Connection target, string topic) : IDisposable
{
    /// <summary>The limit for keys, and for values. Plain binary data can start like any id.</summary>
    private const int IdsMax = 1000;

    private readonly HashSet<SchemaId> _keyIds = [];
    private readonly HashSet<SchemaId> _valueIds = [];
    private readonly Queue<Sample> _unchecked = [];
    private readonly Side _source = new(run, run.Connection);
    private readonly Side _target = new(run, target);
    private bool _hasFailed;

    /// <summary>The ids that were reported, each with the code of its problem.</summary>
    internal Dictionary<SchemaId, string> Problems { get; } = [];

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    /// <summary>Keeps the first key and the first value with each id for <see cref="ReportAsync"/>.</summary>
    internal void Observe(in RecordView record)
    {
        if (_hasFailed)
            return;
        Observe(record, isKey: true, _keyIds);
        Observe(record, isKey: false, _valueIds);
    }

    internal async Task ReportAsync()
    {
        try
        {
            while (_unchecked.TryDequeue(out var sample))
            {
                if (Problems.ContainsKey(sample.Id) || await CompareAsync(sample) is not var (code, message))
                    continue;
                Problems.Add(sample.Id, code);
                run.Terminal.WriteLines($"Warning: copied records have schema id {sample.Id}, {message}");
            }
        }
        catch (Exception e) when (e is CliException or SchemaRegistryException or SchemaException)
        {
            _hasFailed = true;
            _unchecked.Clear();
            run.Terminal.WriteLines(
                $"Warning: schema ids are copied without a comparison of the registries. {e.Message} {(e as CliException)?.Reason}".TrimEnd()
            );
        }
    }

    private void Observe(in RecordView record, bool isKey, HashSet<SchemaId> seen)
    {
        var data = isKey ? record.Key : record.Value;
        if (data.IsNull || seen.Count == IdsMax)
            return;
        var prefix = data;
        var hasHeader = false;
        foreach (var header in record.Headers)
        {
            if (header.Value.IsNull || !Ascii.Equals(header.Key, SchemaFraming.HeaderOf(isKey)))
                continue;
            prefix = header.Value;
            hasHeader = true;
        }

        if (SchemaFraming.TryReadId(prefix.Span, out var id) && seen.Add(id))
            _unchecked.Enqueue(new(id, isKey, data.Span.ToArray(), hasHeader ? prefix.Span.ToArray() : null));
    }

    private async Task<(string Code, string Message)?> CompareAsync(Sample sample)
    {
        if (await _target.OpenAsync() is null)
            return await _source.FindAsync(topic, sample) is null
                ? null
                : (
                    "noTargetRegistry",
                    "and the target's profile names no registry to compare. Unless the consumers keep the source's registry, import the schemas: raftlog schema import"
                );

        // A GUID has one meaning in all registries.
        if (await _source.FindAsync(topic, sample) is not { } original)
            return sample.Id.Number == 0 || await _target.FindAsync(topic, sample) is null
                ? null
                : (
                    "notInSource",
                    "which only the target's registry has, so its schema is not compared. Name the source's registry with --schema-registry-url."
                );
        return await _target.Schemas.FindAsync(sample.Id) switch
        {
            null => ("notInTarget", "which the target's registry lacks. Import the schemas: raftlog schema import"),
            var other when original.IsEquivalentTo(other) => null,
            _ => (
                "otherSchema",
                "which is another schema in the target's registry. Consumers that use that registry decode the records wrongly."
            ),
        };
    }

    private sealed record Sample(SchemaId Id, bool IsKey, byte[] Data, byte[]? Header);

    /// <summary>A cluster's registry, which is looked for only when a record has an id.</summary>
    private sealed class Side(Invocation run, Connection cluster) : IDisposable
    {
        private Task<Registry?>? _opening;

        internal RecordTranscoder Schemas => field ??= new(GetAsync);

        public void Dispose()
        {
            if (_opening is { IsCompletedSuccessfully: true, Result: { } registry })
                registry.Dispose();
        }

        internal Task<Registry?> OpenAsync() => _opening ??= Registry.FindAsync(run, cluster);

        /// <summary>Returns null if the registry lacks the id, or if the data may only start like an id.</summary>
        internal async Task<ParsedSchema?> FindAsync(string topic, Sample sample) =>
            await Schemas.DecodeAsync(topic, sample.IsKey, sample.Data, sample.Header) is null
                ? null
                : await Schemas.FindAsync(sample.Id);

        private async Task<JsonElement?> GetAsync(string path) =>
            await OpenAsync() is { } registry ? await registry.TryGetAsync(path) : null;
    }
}
