using System.Text.Json;
using System.Text.Json.Nodes;

namespace RaftLog.Admin.Registries;

/// <summary>
/// Everything that a registry stores. Soft-deleted versions are included, because records may use their ids. In the
/// settings, the empty subject stands for the whole registry.
/// </summary>
internal sealed class RegistryContents
{
    /// <summary>Small, because each listed version includes its schema of up to 1 MiB.</summary>
    private const int PageSize = 8;

    private const int ConcurrentSubjects = 8;

    private readonly RemoteRegistry _registry;
    private readonly Predicate<string> _skips;
    private readonly Lock _unreadLock = new();
    private readonly HashSet<(string Subject, int Version)> _visited = [];
    private readonly Dictionary<string, SortedDictionary<int, CopiedVersion>> _bySubject = [];
    private Dictionary<string, SortedDictionary<int, CopiedVersion>>? _earlier;

    private RegistryContents(RemoteRegistry registry, Predicate<string> skips) =>
        (_registry, _skips) = (registry, skips);

    /// <summary>The config keys that RaftLog has, apart from the compatibility level.</summary>
    internal static IReadOnlyList<string> ConfigKeys { get; } = ["normalize", "compatibilityGroup", "alias"];

    /// <summary>Each version follows the versions that it references.</summary>
    internal List<CopiedVersion> Versions { get; } = [];

    internal Dictionary<string, JsonObject> Configs { get; } = [];

    internal Dictionary<string, string> Modes { get; } = [];

    /// <summary>The highest id that the registry has assigned, also in skipped subjects.</summary>
    internal int HighestId { get; private set; }

    /// <summary>The optional parts of the API that the registry did not let this client read.</summary>
    internal SortedSet<string> Unread { get; } = [];

    /// <summary>The subjects that the registry has listed, including the skipped ones.</summary>
    internal List<string> Listed { get; private set; } = [];

    /// <summary>The ids of all versions that were read, also in skipped subjects.</summary>
    internal IEnumerable<int> Ids =>
        _bySubject.Values.SelectMany(static each => each.Values).Select(static each => each.Id);

    /// <summary>The subjects that have a version or a setting.</summary>
    internal List<string> Subjects =>
        [.. Versions.Select(static each => each.Subject).Union(Configs.Keys).Union(Modes.Keys)];

    /// <summary>The config keys that are set, and that RaftLog does not have.</summary>
    internal IEnumerable<(string Subject, string Key)> UnsupportedConfigs =>
        from config in Configs
        from key in config.Value
        where !ConfigKeys.Append("compatibilityLevel").Contains(key.Key)
        where key.Value?.ToJsonString() is not (null or "false" or "{}")
        select (config.Key, key.Key);

    /// <param name="skips">Selects the subjects to leave out.</param>
    /// <param name="moreSubjects">Subjects whose settings are read even if they have no version.</param>
    /// <param name="earlier">An earlier result, whose versions need not be read again.</param>
    /// <param name="changed">The subjects that have new ids, so that <paramref name="earlier"/> is of no use.</param>
    /// <param name="scans">False to take the other subjects of <paramref name="earlier"/> as unchanged.</param>
    internal static async Task<RegistryContents> ReadAsync(
        RemoteRegistry registry,
        Predicate<string> skips,
        List<string> moreSubjects,
        RegistryContents? earlier = null,
        IReadOnlySet<string>? changed = null,
        bool scans = true
    )
    {
        registry.WaitsWhenThrottled = true;
        changed ??= new HashSet<string>();
        var contents = new RegistryContents(registry, skips)
        {
            _earlier = earlier?._bySubject.Where(each => !changed.Contains(each.Key)).ToDictionary(),
        };
        var subjects = contents.Listed = await registry.SubjectsAsync(withDeleted: true);
        List<string> unread;
        if (earlier is not null && !scans)
        {
            contents.CopyUnchanged(earlier, changed);
            unread = subjects.FindAll(each => !skips(each) && !contents._bySubject.ContainsKey(each));
            await contents.ReadSettingsAsync(unread);
        }
        else
        {
            unread = subjects.FindAll(each => !skips(each));
            var aliases = (await contents.ReadAliasesAsync()).Where(each => !skips(each));
            await contents.ReadSettingsAsync(unread.Union([.. aliases, .. moreSubjects, ""]));
        }

        foreach (var chunk in unread.Chunk(ConcurrentSubjects))
        {
            foreach (var (subject, versions) in chunk.Zip(await Task.WhenAll(chunk.Select(contents.ReadVersionsAsync))))
                contents._bySubject[subject] = versions;
        }

        foreach (var subject in subjects)
            await contents.AddSubjectAsync(subject);

        // This also covers the ids of permanently deleted schemas.
        var maxId = await registry.MaxIdAsync(contents.HighestId, () => contents.AddUnread("highest id"));
        (contents.HighestId, contents._earlier) = (Math.Max(contents.HighestId, maxId ?? 0), null);
        return contents;
    }

    /// <summary>Lists the versions of skipped subjects that a version references, also through each other.</summary>
    internal List<CopiedVersion> SkippedReferencesOf(CopiedVersion version)
    {
        List<CopiedVersion> found = [];
        Stack<CopiedVersion> pending = new([version]);
        while (pending.TryPop(out var next))
        {
            foreach (var reference in next.References.Where(each => _skips(each.Subject)))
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

    private void CopyUnchanged(RegistryContents earlier, IReadOnlySet<string> changed)
    {
        foreach (var (subject, versions) in earlier._bySubject.Where(each => !changed.Contains(each.Key)))
            _bySubject[subject] = versions;
        foreach (var (subject, config) in earlier.Configs.Where(each => !changed.Contains(each.Key)))
            Configs[subject] = config;
    }

    private async Task AddSubjectAsync(string subject)
    {
        // Another context has ids of its own.
        if (_skips(subject) && subject.StartsWith(":.", StringComparison.Ordinal))
            return;
        try
        {
            foreach (var version in (await VersionsOfAsync(subject)).Values)
                await AddAsync(version);
        }
        catch (Exception e) when (_skips(subject) && _registry.FailureOf(e) is not null)
        {
            AddUnread($"ids of subject {subject}");
        }
    }

    private async Task AddAsync(CopiedVersion version)
    {
        if (!_visited.Add((version.Subject, version.Version)))
            return;
        HighestId = Math.Max(HighestId, version.Id);
        if (_skips(version.Subject))
            return;
        foreach (var reference in version.References.Where(each => !_skips(each.Subject)))
        {
            if ((await VersionsOfAsync(reference.Subject)).TryGetValue(reference.Version, out var referenced))
                await AddAsync(referenced);
        }

        Versions.Add(version);
    }

    private async Task<SortedDictionary<int, CopiedVersion>> VersionsOfAsync(string subject) =>
        _bySubject.GetValueOrDefault(subject) ?? (_bySubject[subject] = await ReadVersionsAsync(subject));

    private async Task<SortedDictionary<int, CopiedVersion>> ReadVersionsAsync(string subject)
    {
        var (all, live) =
            $"{Configs.GetValueOrDefault(subject)?["alias"]}".Length > 0
                ? (
                    await _registry.OwnVersionsAsync(subject, withDeleted: true, Read),
                    await _registry.OwnVersionsAsync(subject, withDeleted: false, json => Read(json).Version)
                )
                : (await GetEachAsync(), await _registry.VersionsAsync(subject, withDeleted: false));
        var versions = new SortedDictionary<int, CopiedVersion>();
        foreach (var each in all)
            versions[each.Version] = each with { IsDeleted = !live.Contains(each.Version) };
        return versions;

        // A permanent deletion frees version numbers. Below an unchanged version, the others are taken as unchanged.
        async Task<List<CopiedVersion>> GetEachAsync()
        {
            var (found, isUnchanged) = (new List<CopiedVersion>(), false);
            foreach (var number in (await _registry.VersionsAsync(subject, withDeleted: true)).OrderDescending())
            {
                var earlier = _earlier?.GetValueOrDefault(subject)?.GetValueOrDefault(number);
                var path = $"{RemoteRegistry.PathOf(subject)}/versions/{number}?deleted=true";
                found.Add(isUnchanged && earlier is not null ? earlier : await _registry.GetAsync(path, Read));
                isUnchanged |= earlier?.HasSchemaOf(found[^1]) == true;
            }

            return found;
        }

        CopiedVersion Read(JsonElement json) => CopiedVersion.Read(subject, json);
    }

    /// <summary>An alias has no versions, so it is listed only with the subject that it stands for.</summary>
    private async Task<List<string>> ReadAliasesAsync()
    {
        var (aliases, subjects) = (new List<string>(), new HashSet<string>());
        for (var offset = 0; subjects.Count == offset; offset += PageSize)
        {
            var page = await _registry.TryGetOptionalAsync(
                $"schemas?aliases=true&latestOnly=true&deleted=true&offset={offset}&limit={PageSize}",
                JsonValueKind.Array,
                () => AddUnread("aliases")
            );
            foreach (var version in page?.EnumerateArray().Select(ObjectOf) ?? [])
            {
                subjects.Add($"{version["subject"]}");
                aliases.AddRange((version["aliases"] as JsonArray ?? []).Select(static alias => $"{alias}"));
            }
        }

        return aliases;
    }

    private async Task ReadSettingsAsync(IEnumerable<string> subjects)
    {
        foreach (var chunk in subjects.Chunk(ConcurrentSubjects))
        {
            foreach (var (subject, (config, mode)) in chunk.Zip(await Task.WhenAll(chunk.Select(ReadBothAsync))))
            {
                if (config is { ValueKind: JsonValueKind.Object } members)
                    Configs[subject] = ObjectOf(members);
                if (mode is { } json && json.TryGetProperty("mode", out var value))
                    Modes[subject] = value.ToString();
            }
        }

        async Task<(JsonElement? Config, JsonElement? Mode)> ReadBothAsync(string subject) =>
            (
                await _registry.TryGetAsync(RemoteRegistry.SettingPath("config", subject)),
                await _registry.TryGetOptionalAsync(
                    RemoteRegistry.SettingPath("mode", subject),
                    JsonValueKind.Object,
                    () => AddUnread("modes")
                )
            );
    }

    private void AddUnread(string part)
    {
        lock (_unreadLock)
            Unread.Add(part);
    }
}
