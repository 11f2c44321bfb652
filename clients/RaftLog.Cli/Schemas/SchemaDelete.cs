using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema delete</c></summary>
internal sealed class SchemaDelete : Verb
{
    private readonly Argument<string> _subject = Registry.SubjectArgument();
    private readonly Option<int?> _version = Values.Number("--version", "Delete only this version.", 1, int.MaxValue);
    private readonly Option<bool> _permanent = new("--permanent")
    {
        Description = "Also remove the schemas. Records with their ids can then no longer be decoded.",
    };

    public SchemaDelete()
        : base(
            "delete",
            "Delete a subject or one of its versions.\nWithout --permanent, consumers can still read the schemas by id.",
            "raftlog schema delete orders-value --version 1"
        )
    {
        Add(_subject);
        Add(_version);
        Add(_permanent);
    }

    internal override async Task RunAsync(Invocation run)
    {
        using var registry = await Registry.OpenAsync(run);
        var (subject, version, isPermanent) = (run.Get(_subject), run.Get(_version), run.Get(_permanent));
        var isAlias = await registry.AliasAsync(subject) is not null;
        var versions = await SelectAsync(withDeleted: isPermanent);
        var what = version is null ? $"subject {subject}" : $"version {version} of subject {subject}";
        if (versions.Count == 0)
            throw new SchemaRegistryException(404, $"There is no {what}.");
        var path = SchemaRegistryClient.PathOf(subject) + (version is null ? "" : $"/versions/{version}");
        var row = new Row
        {
            { "subject", subject },
            { "versions", Cell.List(versions) },
            { "permanent", isPermanent },
        };
        await run.ConfirmAndApplyAtAsync(
            registry.Url,
            "SchemaDelete",
            new PlannedChange(
                $"{(isPermanent ? "permanently " : "soft-")}delete {what}",
                $"Deleted {what}.",
                row,
                DeleteAsync
            )
        );

        async Task<List<int>> SelectAsync(bool withDeleted)
        {
            var all = isAlias
                ? await registry.OwnVersionsAsync(subject, withDeleted, static json =>
                    SchemaRegistryClient.ReadVersion(json).Version
                )
                : await registry.VersionsAsync(subject, withDeleted);
            return all.FindAll(each => version is null || each == version);
        }

        async Task DeleteAsync()
        {
            if (await SelectAsync(withDeleted: false) is [_, ..])
                await registry.SendAsync(HttpMethod.Delete, path);
            if (isPermanent)
                await registry.SendAsync(HttpMethod.Delete, path + "?permanent=true");
        }
    }
}
