using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema register</c></summary>
internal sealed class SchemaRegister : SchemaFileVerb
{
    private readonly Option<bool> _normalize = new("--normalize")
    {
        Description = "Sort the parts whose order has no meaning, and reject invalid Avro defaults.",
    };

    public SchemaRegister()
        : base(
            "register",
            "Add a schema to a subject, unless the subject already has it.",
            "raftlog schema register orders-value order.avsc"
        ) => Add(_normalize);

    protected override async Task RunAsync(
        Invocation run,
        SchemaRegistryClient registry,
        string subject,
        SchemaDefinition schema
    )
    {
        if (run.IsDryRun)
        {
            var existing = await FindAsync(run, registry, subject, schema);
            if (
                existing is null
                && await registry.FindIncompatibilitiesAsync(subject, schema, run.Get(_normalize), run.Token)
                    is [_, ..] reasons
            )
                throw Incompatible(subject, string.Join(' ', reasons));
            run.Output.ItemWithMessage(
                "SchemaRegister",
                new Row { { "subject", subject }, { "status", "planned" } },
                existing is null
                    ? $"Would register the schema in subject {subject}."
                    : $"Would change nothing: the schema is version {existing.Version} of subject {subject}."
            );
            return;
        }

        await registry.RegisterAsync(subject, schema, run.Get(_normalize), run.Token);
        var found = await registry.LookUpAsync(subject, schema, run.Get(_normalize), run.Token);
        var row = SchemaGet.RowOf(subject, found);
        row.Add("status", "done");
        run.Output.ItemWithMessage(
            "SchemaRegister",
            row,
            $"The schema is version {found.Version} of subject {subject}, with id {found.Id}."
        );
    }

    private async Task<RegisteredSchema?> FindAsync(
        Invocation run,
        SchemaRegistryClient registry,
        string subject,
        SchemaDefinition schema
    )
    {
        try
        {
            return await registry.LookUpAsync(subject, schema, run.Get(_normalize), run.Token);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            return null;
        }
    }
}
