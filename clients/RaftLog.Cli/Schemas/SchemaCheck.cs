using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema check</c></summary>
internal sealed class SchemaCheck()
    : SchemaFileVerb(
        "check",
        "Check that a schema is valid and compatible, without registering it.\nExits with 6 if it is incompatible, and with 1 if it is invalid.",
        "raftlog schema check orders-value order.avsc"
    )
{
    protected override async Task RunAsync(Invocation run, Registry registry, string subject, SchemaDefinition schema)
    {
        var reasons = await registry.Client.CheckCompatibilityAsync(subject, schema, run.Token);
        var verdict = await ExistsAsync(registry.Client, subject, run.Token)
            ? $"The schema is compatible with subject {subject}."
            : $"The schema is valid. Subject {subject} has no version to compare it with.";
        run.Output.ItemWithMessage(
            "SchemaCheck",
            new Row
            {
                { "subject", subject },
                { "compatible", reasons.Count == 0 },
                { "reasons", Cell.List(reasons) },
            },
            reasons.DefaultIfEmpty(verdict)
        );
        if (reasons.Count > 0)
            throw Incompatible(subject, $"The check found {DisplayFormat.Count(reasons.Count, "breaking change")}.");
    }

    private static async Task<bool> ExistsAsync(SchemaRegistryClient registry, string subject, CancellationToken ct)
    {
        try
        {
            await registry.GetVersionAsync(subject, ct: ct);
            return true;
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            return false;
        }
    }
}
