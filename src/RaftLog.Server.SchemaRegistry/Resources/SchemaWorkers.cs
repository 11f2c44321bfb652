using RaftLog.Schemas;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>
/// Runs parsing and comparison on at most half of the CPUs, and caches the parsed schemas. Thread-safe.
/// </summary>
internal sealed class SchemaWorkers
{
    private readonly TaskScheduler _scheduler = new ConcurrentExclusiveSchedulerPair(
        TaskScheduler.Default,
        Math.Clamp(Environment.ProcessorCount / 2, 1, 4)
    ).ConcurrentScheduler;

    // An entry stays valid, because a version cannot be removed while a stored schema references it.
    private readonly BoundedCache<StoredSchema, ParsedSchema> _parsed = new(
        SchemaLimits.TotalCharsMax,
        ReferenceEqualityComparer.Instance
    );

    /// <exception cref="RegistryException">A schema is invalid.</exception>
    internal async Task<T> RunAsync<T>(Func<T> work, CancellationToken token)
    {
        try
        {
            return await Task.Factory.StartNew(
                work,
                token,
                TaskCreationOptions.RunContinuationsAsynchronously,
                _scheduler
            );
        }
        catch (SchemaException e)
        {
            throw new RegistryException(RegistryError.InvalidSchema, $"Invalid schema: {e.Message}.");
        }
    }

    internal ParsedSchema Cache(StoredSchema stored, ParsedSchema parsed) =>
        _parsed.Set(stored, parsed, parsed.TotalChars);

    internal ParsedSchema Parse(RegistryCall call, SubjectVersion key) => Parse(call, call.Image.SchemaOf(key));

    internal ParsedSchema Parse(RegistryCall call, StoredSchema stored) => Parse(call, stored, []);

    internal List<(string Name, ParsedSchema Schema)> ParseAll(
        RegistryCall call,
        IEnumerable<StoredReference> references
    ) => ParseAll(call, references, []);

    private List<(string Name, ParsedSchema Schema)> ParseAll(
        RegistryCall call,
        IEnumerable<StoredReference> references,
        Dictionary<SubjectVersion, ParsedSchema> done
    ) =>
        [
            .. from reference in references
            let key = new SubjectVersion(reference.Subject, reference.Version)
            select (
                reference.Name,
                done.GetValueOrDefault(key) ?? (done[key] = Parse(call, call.Image.SchemaOf(key), done))
            ),
        ];

    private ParsedSchema Parse(RegistryCall call, StoredSchema stored, Dictionary<SubjectVersion, ParsedSchema> done)
    {
        call.Token.ThrowIfCancellationRequested();
        if (_parsed.Find(stored) is { } cached)
            return cached;
        var parsed = SchemaParser.Parse(stored.SchemaType, stored.Text, ParseAll(call, stored.References, done));
        return Cache(stored, parsed);
    }
}
