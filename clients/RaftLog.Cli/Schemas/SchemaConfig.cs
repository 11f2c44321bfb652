using System.Text.Json.Nodes;
using RaftLog.Admin.Registries;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema config</c></summary>
internal sealed class SchemaConfig : Verb
{
    private readonly Argument<string[]> _subjects = Values.NamesArgument(
        "subject",
        "The subjects. Default: the global settings.",
        isOptional: true
    );
    private readonly Option<string?> _compatibility = Values.Text(
        "--compatibility",
        "LEVEL",
        "Set the level: NONE, BACKWARD, FORWARD, FULL, or one of the last three with _TRANSITIVE."
    );
    private readonly Option<string?> _mode = Values.Text(
        "--mode",
        "MODE",
        "Set the mode: READWRITE, READONLY or IMPORT."
    );

    public SchemaConfig()
        : base(
            "config",
            "Show or set the compatibility level and the mode.",
            "raftlog schema config",
            "raftlog schema config orders-value --compatibility FULL"
        )
    {
        Add(_subjects);
        Add(_compatibility);
        Add(_mode);
    }

    internal override async Task RunAsync(Invocation run)
    {
        using var registry = await Registry.OpenAsync(run);
        var subjects = run.Get(_subjects).DefaultIfEmpty().ToList();
        if (run.Has(_compatibility) || run.Has(_mode))
        {
            // A read-only mode rejects a change of the level.
            var (levels, modes) = (Changes("config", _compatibility), Changes("mode", _mode));
            var locks = run.Get(_mode)?.StartsWith(SubjectSettings.ReadOnly, StringComparison.OrdinalIgnoreCase);
            await run.ApplyAsync(
                "SchemaConfigChange",
                [.. locks == true ? levels.Concat(modes) : modes.Concat(levels)]
            );
            return;
        }

        List<Row> rows = [];
        foreach (var subject in subjects)
            rows.Add(
                new()
                {
                    { "subject", subject },
                    { "compatibility", await registry.CompatibilityAsync(subject) },
                    { "mode", await registry.ModeAsync(subject) },
                }
            );
        run.Output.List("SchemaConfig", rows, "");

        IEnumerable<PlannedChange> Changes(string route, Option<string?> option) =>
            from subject in subjects
            let name = option.Name.TrimStart('-')
            let value = run.Get(option)?.ToUpperInvariant().Replace('-', '_')
            where value is not null
            let what = $"the {name} of {(subject is null ? "the registry" : $"subject {subject}")} to {value}"
            select new PlannedChange(
                $"set {what}",
                $"Set {what}.",
                new Row { { "subject", subject }, { name, value } },
                () =>
                    registry.SendAsync(
                        HttpMethod.Put,
                        RemoteRegistry.SettingPath(route, subject),
                        new JsonObject { [name] = value }
                    )
            );
    }
}
