using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema list</c></summary>
internal sealed class SchemaList : Verb
{
    private const int ConcurrentRequests = 16;

    public SchemaList()
        : base("list", "List the subjects with their latest versions.", "raftlog schema list") => Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        using var registry = await Registry.OpenAsync(run);
        List<Row?> rows = [];
        foreach (var subjects in (await registry.SubjectsAsync(withDeleted: false)).Chunk(ConcurrentRequests))
            rows.AddRange(await Task.WhenAll(subjects.Select(subject => RowAsync(registry, subject))));
        run.Output.List(
            "SubjectList",
            rows.OfType<Row>(),
            run.WithConnectionFlags(
                "There are no subjects that you are authorized to read. To add one: raftlog schema register SUBJECT FILE"
            )
        );
    }

    /// <summary>Returns null for a subject that was deleted after it was listed.</summary>
    private static async Task<Row?> RowAsync(Registry registry, string subject)
    {
        if (await registry.TryGetAsync($"{SchemaRegistryClient.PathOf(subject)}/versions/latest") is not { } json)
            return null;
        var row = SchemaGet.RowOf(subject, SchemaRegistryClient.ReadVersion(json));
        row.Add("compatibility", await registry.CompatibilityAsync(subject));
        return row;
    }
}
