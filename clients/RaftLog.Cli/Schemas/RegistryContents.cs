using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>A version of a subject, as a registry returns it.</summary>
internal sealed record CopiedVersion(string Subject, RegisteredSchema Schema, JsonObject Body, bool IsDeleted)
{
    internal int Version => Schema.Version;

    public override string ToString() => $"Version {Version} of subject {Subject}";
}

/// <summary>
/// Everything that a registry stores. Soft-deleted versions are included, because records may use their ids. In the
/// settings, the empty subject stands for the whole registry.
/// </summary>
internal sealed class RegistryContents
{
    /// <summary>Small, because each listed version includes its schema of up to 1 MiB.</summary>
    private const int PageSize = 8;

    private readonly Registry _registry;
    private readonly Predicate<string> _skips;
    private readonly HashSet<(string Subject, int Version)> _visited = [];
    private readonly Dictionary<string, SortedDictionary<int, CopiedVersion>> _bySubject = [];

    private RegistryContents(Registry registry, Predicate<string> skips) => (_registry, _skips) = (registry, skips);

    /// <summary>Each version follows the versions that it references.</summary>
    internal List<CopiedVersion> Versions { get; } = [];

    internal Dictionary<string, JsonObject> Configs { get; } = [];

    internal Dictionary<string, string> Modes { get; } = [];

    /// <summary>The highest id that the registry has assigned, also in skipped subjects.</summary>
    internal int HighestId { get; private set; }

    /// <summary>The optional parts of the API that the registry did not let this client read.</summary>
    internal SortedSet<string> Unread { get; } = [];

    /// <summary>The subjects that have a version or a setting.</summary>
    internal List<string> Subjects =>
        [.. Versions.Select(static each => each.Subject).Union(Configs.Keys).Union(Modes.Keys)];

    /// <param name="skips">Selects the subjects to leave out.</param>
    /// <param name="moreSubjects">Subjects whose settings are read even if they have no version.</param>
    internal static async Task<RegistryContents> ReadAsync(
        Registry registry,
        Predicate<string> skips,
        List<string> moreSubjects
    )
    {
        registry.WaitsWhenThrottled = true;
        var contents = new RegistryContents(registry, skips);
        var subjects = await registry.SubjectsAsync(withDeleted: true);
        foreach (
            var subject in subjects
                .Union(await contents.ReadAliasesAsync())
                .Where(each => !skips(each))
                .Union([.. moreSubjects, ""])
        )
            await contents.ReadSettingsAsync(subject);
        foreach (var subject in subjects)
            await contents.ReadSubjectAsync(subject);

        // This also covers the ids of permanently deleted schemas.
        if (
            contents.HighestId > 0
            && await contents.TryReadAsync($"schemas/ids/{contents.HighestId}?fetchMaxId=true", "highest id")
                is { } json
            && json.TryGetProperty("maxId", out var maxId)
            && maxId.ValueKind == JsonValueKind.Number
        )
            contents.HighestId = Math.Max(contents.HighestId, maxId.GetInt32());
        return contents;
    }

    /// <summary>Lists the versions of skipped subjects that a version references, also through each other.</summary>
    internal List<CopiedVersion> SkippedReferencesOf(CopiedVersion version)
    {
        List<CopiedVersion> found = [];
        Stack<CopiedVersion> pending = new([version]);
        while (pending.TryPop(out var next))
        {
            foreach (var reference in next.Schema.Schema.References.Where(each => _skips(each.Subject)))
            {
                if (
                    _bySubject.TryGetValue(reference.Subject, out var versions)
                    && versions.TryGetValue(reference.Version, out var referenced)
                    && !found.Contains(referenced)
                )
                {
                    found.Add(referenced);
                    pending.Push(referenced);
                }
            }
        }

        return found;
    }

    private static JsonObject ObjectOf(JsonElement json) => JsonObject.Create(json.Clone()) ?? [];

    private async Task ReadSubjectAsync(string subject)
    {
        // Another context has ids of its own.
        if (_skips(subject) && subject.StartsWith(":.", StringComparison.Ordinal))
            return;
        try
        {
            foreach (var version in (await VersionsOfAsync(subject)).Values)
                await AddAsync(version);
        }
        catch (SchemaRegistryException) when (_skips(subject))
        {
            Unread.Add($"ids of subject {subject}");
        }
    }

    private async Task AddAsync(CopiedVersion version)
    {
        if (!_visited.Add((version.Subject, version.Version)))
            return;
        HighestId = Math.Max(HighestId, version.Schema.Id);
        if (_skips(version.Subject))
            return;
        foreach (var reference in version.Schema.Schema.References.Where(each => !_skips(each.Subject)))
        {
            if ((await VersionsOfAsync(reference.Subject)).TryGetValue(reference.Version, out var referenced))
                await AddAsync(referenced);
        }

        Versions.Add(version);
    }

    private async Task<SortedDictionary<int, CopiedVersion>> VersionsOfAsync(string subject)
    {
        if (_bySubject.TryGetValue(subject, out var versions))
            return versions;

        var (all, live) =
            $"{Configs.GetValueOrDefault(subject)?["alias"]}".Length > 0
                ? (
                    await _registry.OwnVersionsAsync(subject, withDeleted: true, Read),
                    await _registry.OwnVersionsAsync(subject, withDeleted: false, static json =>
                        Read(json).Schema.Version
                    )
                )
                : (await GetEachAsync(), await _registry.VersionsAsync(subject, withDeleted: false));
        return _bySubject[subject] = new(
            all.ToDictionary(
                static each => each.Schema.Version,
                each => new CopiedVersion(
                    subject,
                    each.Schema,
                    each.Body,
                    IsDeleted: !live.Contains(each.Schema.Version)
                )
            )
        );

        async Task<List<(RegisteredSchema Schema, JsonObject Body)>> GetEachAsync()
        {
            List<(RegisteredSchema, JsonObject)> found = [];
            foreach (var version in await _registry.VersionsAsync(subject, withDeleted: true))
                found.Add(
                    await _registry.GetAsync(
                        $"{SchemaRegistryClient.PathOf(subject)}/versions/{version}?deleted=true",
                        Read
                    )
                );
            return found;
        }

        static (RegisteredSchema Schema, JsonObject Body) Read(JsonElement json) =>
            (SchemaRegistryClient.ReadVersion(json), ObjectOf(json));
    }

    /// <summary>An alias has no versions, so it is listed only with the subject that it stands for.</summary>
    private async Task<List<string>> ReadAliasesAsync()
    {
        var (aliases, subjects) = (new List<string>(), new HashSet<string>());
        for (var offset = 0; subjects.Count == offset; offset += PageSize)
        {
            var page = await TryReadAsync(
                $"schemas?aliases=true&latestOnly=true&deleted=true&offset={offset}&limit={PageSize}",
                "aliases",
                JsonValueKind.Array
            );
            foreach (var version in page?.EnumerateArray().Select(ObjectOf) ?? [])
            {
                subjects.Add($"{version["subject"]}");
                aliases.AddRange((version["aliases"] as JsonArray ?? []).Select(static alias => $"{alias}"));
            }
        }

        return aliases;
    }

    private async Task ReadSettingsAsync(string subject)
    {
        if (
            await _registry.TryGetAsync(Registry.SettingPath("config", subject)) is
            { ValueKind: JsonValueKind.Object } config
        )
            Configs[subject] = ObjectOf(config);
        if (
            await TryReadAsync(Registry.SettingPath("mode", subject), "modes") is { } json
            && json.TryGetProperty("mode", out var mode)
        )
            Modes[subject] = mode.ToString();
    }

    /// <summary>Returns null if the registry has no such resource, or does not let this client read it.</summary>
    private async Task<JsonElement?> TryReadAsync(string path, string what, JsonValueKind kind = JsonValueKind.Object)
    {
        try
        {
            return await _registry.TryGetAsync(path) is { } json && json.ValueKind == kind ? json : null;
        }
        catch (SchemaRegistryException e) when (e.Status is (>= 400 and < 500 and not (408 or 429)) or 501)
        {
            Unread.Add(what);
            return null;
        }
    }
}
