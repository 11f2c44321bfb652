using RaftLog.Client.SchemaRegistry;
using RaftLog.Coordination.Schemas;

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

    protected override async Task RunAsync(Invocation run, Registry registry, string subject, SchemaDefinition schema)
    {
        if (run.IsDryRun)
        {
            var existing = await FindAsync(run, registry, subject, schema);
            if (existing is null)
            {
                await RequireWritableAsync(registry, subject);
                if (
                    await registry.Client.FindIncompatibilitiesAsync(subject, schema, run.Get(_normalize), run.Token)
                    is [_, ..] reasons
                )
                    throw Incompatible(subject, string.Join(' ', reasons));
            }

            run.Output.ItemWithMessage(
                "SchemaRegister",
                new Row { { "subject", subject }, { "status", "planned" } },
                existing is null
                    ? $"Would register the schema in subject {subject}."
                    : $"Would change nothing: the schema is version {existing.Version} of subject {subject}."
            );
            return;
        }

        await registry.Client.RegisterAsync(subject, schema, run.Get(_normalize), run.Token);
        var found = await registry.Client.LookUpAsync(subject, schema, run.Get(_normalize), run.Token);
        var row = SchemaGet.RowOf(subject, found);
        row.Add("status", "done");
        run.Output.ItemWithMessage(
            "SchemaRegister",
            row,
            $"The schema is version {found.Version} of subject {subject}, with id {found.Id}."
        );
    }

    private static async Task RequireWritableAsync(Registry registry, string subject)
    {
        string mode;
        try
        {
            mode = await registry.ModeAsync(await registry.AliasAsync(subject) ?? subject);
        }
        catch (SchemaRegistryException e) when (e.Status is (>= 400 and < 500) or 501)
        {
            // Another registry may have no modes, or may hide them from this user.
            return;
        }

        if (mode is SubjectSettings.ReadOnly or SubjectSettings.ReadOnlyOverride or SubjectSettings.Import)
            throw new SchemaRegistryException(
                (int)RegistryError.OperationNotPermitted,
                $"Subject '{subject}' is in {mode} mode. Set the mode to READWRITE first."
            );
    }

    private async Task<RegisteredSchema?> FindAsync(
        Invocation run,
        Registry registry,
        string subject,
        SchemaDefinition schema
    )
    {
        try
        {
            return await registry.Client.LookUpAsync(subject, schema, run.Get(_normalize), run.Token);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            return null;
        }
    }
}
