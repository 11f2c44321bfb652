using System.Text;
using System.Text.Json.Nodes;
using RaftLog.Admin.Registries;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Coordination.Schemas;
using RaftLog.Server.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>
/// The requests that copy one registry into another. The first puts the target into IMPORT mode, so that no client
/// takes one of the ids, and the last sets the final mode.
/// </summary>
internal sealed class ImportPlan(RegistryContents source, RegistryContents target)
{
    private static readonly string[] RuleSetKeys = ["ruleSet", "defaultRuleSet", "overrideRuleSet"];
    private static readonly string[] SchemaKeys = ["schema", "schemaType", "references"];

    internal RegistryContents Source => source;

    internal ImportedVersions Imported => new(source.Versions, target.Versions);

    /// <summary>
    /// The target's mode after the import. A read-only target, such as a standby, stays read-only. IMPORT mode in the
    /// target is left from an interrupted import.
    /// </summary>
    internal string Mode =>
        target.Modes.GetValueOrDefault("") is (SubjectSettings.ReadOnly or SubjectSettings.ReadOnlyOverride) and var own
            ? own
            : source.Modes.GetValueOrDefault("") ?? SubjectSettings.ReadWrite;

    /// <summary>The target's settings and versions that the source lacks, as when it has removed them since.</summary>
    internal IEnumerable<string> Leftovers
    {
        get
        {
            var subjects = source.Subjects.Where(static each => each.Length > 0).ToHashSet();
            return
            [
                .. from key in RegistryContents.ConfigKeys
                where
                    target.Configs.GetValueOrDefault("")?[key] is not null
                    && source.Configs.GetValueOrDefault("")?[key] is null
                select $"The config {key} of the registry",
                .. from each in target.Configs
                where
                    !source.Configs.ContainsKey(each.Key)
                    && (subjects.Contains(each.Key) || each.Value["alias"] is not null)
                select $"The config of subject {each.Key}",
                .. target
                    .Modes.Keys.Where(subjects.Contains)
                    .Except(source.Modes.Keys)
                    .Select(static each => $"The mode of subject {each}"),
                .. target
                    .Versions.Where(each => subjects.Contains(each.Subject))
                    .Select(static each => $"{each}")
                    .Except(source.Versions.Select(static each => $"{each}")),
            ];
        }
    }

    /// <summary>The target's config values that the source's replace.</summary>
    internal IEnumerable<string> ReplacedConfigs =>
        from config in source.Configs
        from own in ConfigRequestOf(target.Configs.GetValueOrDefault(config.Key))
        let value = ConfigRequestOf(config.Value)[own.Key]
        where value is not null && !JsonNode.DeepEquals(value, own.Value)
        select $"The {own.Key} of {ImportStep.NameOf(config.Key)} changes from {own.Value?.ToJsonString()} to {value.ToJsonString()}.";

    /// <summary>The config keys that are set in the source, and that RaftLog does not have.</summary>
    internal IEnumerable<string> DroppedConfigs =>
        from config in source.UnsupportedConfigs
        where !RuleSetKeys.Contains(config.Key)
        select $"{config.Key} of {ImportStep.NameOf(config.Subject)}";

    /// <summary>Removes the rule sets from the source, and returns their number.</summary>
    internal int RemoveRuleSets() =>
        source
            .Versions.Select(static each => each.Body)
            .Concat(source.Configs.Values)
            .Sum(static owner => RuleSetKeys.Count(key => owner[key] is not null && owner.Remove(key)));

    /// <summary>
    /// Runs the import on a copy of the target in memory. Returns a sentence for each rejected request. It also
    /// registers the versions that the target has, which proves that their ids have the same meaning in both.
    /// </summary>
    internal async Task<List<string>> CheckAsync(CancellationToken token)
    {
        var copy = new InMemoryRegistry();
        await RunAsync(Steps(target, target.Versions, existing: null, SubjectSettings.ReadWrite, present: []));
        return
        [
            .. await RunAsync(Steps(source, Imported.All, target, Mode, present: [])),
            .. await CheckSkippedReferencesAsync(copy, token),
        ];

        async Task<List<string>> RunAsync(IEnumerable<ImportStep> steps)
        {
            List<string> problems = [];
            foreach (var step in steps)
            {
                try
                {
                    var body = step.Body is null ? null : Encoding.UTF8.GetBytes(step.Body.ToJsonString());
                    await copy.SendAsync(new(step.Method.Method, "/" + step.Path, Sender: null, body), token);
                }
                catch (RegistryException e)
                    when (step.Method != HttpMethod.Delete || e.Error is RegistryError.ReferenceExists)
                {
                    problems.Add($"{step.Item}: {e.Message}");
                }
                catch (RegistryException)
                {
                    // The version to delete was rejected, which is already reported.
                }
            }

            return problems;
        }
    }

    /// <summary>Leaves alone the versions and aliases that are up to date, because clients may be using them.</summary>
    internal IEnumerable<ImportStep> Steps() => Steps(source, Imported.All, target, Mode, target.Versions);

    /// <summary>Lists the requests that restore the target after some steps. Reserved ids stay reserved.</summary>
    internal IEnumerable<ImportStep> UndoSteps(List<ImportStep> done)
    {
        var subjects = done.Select(static step => step.Subject).Distinct().ToList();
        var existing = target.Versions.ToDictionary(static each => (each.Subject, each.Version));
        var changed = done.Select(static step => step.Version).OfType<CopiedVersion>().Distinct().ToList();
        var added = changed.Where(each => !existing.ContainsKey((each.Subject, each.Version))).Reverse().ToList();
        return
        [
            ImportStep.SetMode("", SubjectSettings.Import),
            .. subjects.Where(static each => each.Length > 0).Select(static each => ImportStep.SetMode(each, null)),
            .. subjects.Select(static each => ImportStep.Set("config", each, null)),
            .. added.Select(static each => ImportStep.Delete(each)),
            .. added.Select(static each => ImportStep.Delete(each, isPermanent: true)),
            .. Versions(
                [
                    .. changed
                        .Select(each => existing.GetValueOrDefault((each.Subject, each.Version)))
                        .OfType<CopiedVersion>(),
                ],
                present: []
            ),
            .. Settings(subjects, target, fallback: null),
            ImportStep.SetMode("", target.Modes.GetValueOrDefault("") ?? SubjectSettings.ReadWrite),
        ];
    }

    /// <summary>
    /// A reference to a skipped subject resolves to the target's version. If that version has another schema, the
    /// imported id would get another meaning.
    /// </summary>
    private async Task<List<string>> CheckSkippedReferencesAsync(InMemoryRegistry copy, CancellationToken token)
    {
        List<string> problems = [];
        var ids = target.Versions.ToDictionary(static each => (each.Subject, each.Version), static each => each.Id);
        foreach (var version in source.Versions)
        {
            foreach (var skipped in source.SkippedReferencesOf(version))
            {
                if (ids.TryGetValue((skipped.Subject, skipped.Version), out var id) && await FindIdAsync(skipped) != id)
                    problems.Add(
                        $"{version}: It references version {skipped.Version} of the skipped subject {skipped.Subject}, which is a different schema in the target."
                    );
            }
        }

        return problems;

        async Task<int?> FindIdAsync(CopiedVersion version)
        {
            var body = new JsonObject(
                SchemaKeys.Select(key => KeyValuePair.Create(key, version.Body[key]?.DeepClone()))
            );
            try
            {
                var response = await copy.SendAsync(
                    new(
                        HttpMethod.Post.Method,
                        $"/{SchemaRegistryClient.PathOf(version.Subject)}?deleted=true",
                        Sender: null,
                        Encoding.UTF8.GetBytes(body.ToJsonString())
                    ),
                    token
                );
                return response.Json.GetProperty("id").GetInt32();
            }
            catch (RegistryException)
            {
                return null;
            }
        }
    }

    private static IEnumerable<ImportStep> Steps(
        RegistryContents contents,
        List<CopiedVersion> wanted,
        RegistryContents? existing,
        string mode,
        List<CopiedVersion> present
    )
    {
        var subjects = contents.Subjects.Union(wanted.Select(static each => each.Subject)).ToList();
        var named = subjects.FindAll(static each => each.Length > 0);
        var versions = Versions(wanted, present);
        var changed = versions.Select(static step => step.Subject).ToHashSet();
        return
        [
            ImportStep.SetMode("", SubjectSettings.Import),
            // A subject's own mode would override IMPORT mode, and its alias would redirect the versions.
            .. named
                .Intersect(existing?.Modes.Keys.AsEnumerable() ?? [])
                .Select(static each => ImportStep.SetMode(each, null)),
            .. named
                .Intersect(existing?.Configs.Keys.AsEnumerable() ?? [])
                .Where(each => changed.Contains(each) || HasOutdatedKey(each))
                .Select(static each => ImportStep.Set("config", each, null)),
            .. versions,
            .. Settings(subjects, contents, existing),
            ImportStep.SetMode("", mode),
        ];

        // A new config is merged into the old config, so it cannot remove a key. A response includes inherited keys.
        bool HasOutdatedKey(string subject) =>
            contents.Configs.ContainsKey(subject)
            && ConfigOf(existing, subject)
                .Any(old =>
                    !ConfigOf(contents, subject).ContainsKey(old.Key)
                    && !JsonNode.DeepEquals(
                        old.Value,
                        ConfigOf(contents, "")[old.Key] ?? ConfigOf(existing, "")[old.Key]
                    )
                );

        static JsonObject ConfigOf(RegistryContents? registry, string subject) =>
            ConfigRequestOf(registry?.Configs.GetValueOrDefault(subject));
    }

    /// <summary>
    /// A registration makes a version live, and a version can be deleted only after the versions that reference it.
    /// </summary>
    private static List<ImportStep> Versions(List<CopiedVersion> wanted, List<CopiedVersion> present)
    {
        var live = present.Where(static each => !each.IsDeleted).Select(KeyOf).ToHashSet();
        var deleted = present.Where(static each => each.IsDeleted).Select(KeyOf).ToHashSet();
        var outdated = wanted.FindAll(each => !(each.IsDeleted ? deleted : live).Contains(KeyOf(each)));
        return
        [
            .. outdated.Where(each => !live.Contains(KeyOf(each))).Select(ImportStep.Register),
            .. outdated.Where(static each => each.IsDeleted).Reverse().Select(static each => ImportStep.Delete(each)),
        ];

        static (string, int, int) KeyOf(CopiedVersion each) => (each.Subject, each.Version, each.Id);
    }

    /// <summary>A read-only subject accepts no config, so the modes come last.</summary>
    private static IEnumerable<ImportStep> Settings(
        List<string> subjects,
        RegistryContents contents,
        RegistryContents? fallback
    ) =>
        [
            .. from subject in subjects
            let config = ConfigRequestOf(
                contents.Configs.GetValueOrDefault(subject)
                    ?? (subject.Length > 0 ? fallback?.Configs.GetValueOrDefault(subject) : null)
            )
            where config.Count > 0
            select ImportStep.Set("config", subject, config),
            .. from subject in subjects
            let mode = contents.Modes.GetValueOrDefault(subject) ?? fallback?.Modes.GetValueOrDefault(subject)
            where subject.Length > 0 && mode is not null
            select ImportStep.SetMode(subject, mode),
        ];

    /// <summary>The level has different names in responses and in requests.</summary>
    private static JsonObject ConfigRequestOf(JsonObject? config) =>
        new(
            RegistryContents
                .ConfigKeys.Concat(RuleSetKeys)
                .Select(key => KeyValuePair.Create(key, config?[key]?.DeepClone()))
                .Append(new("compatibility", config?["compatibilityLevel"]?.DeepClone()))
                .Where(static each => each.Value is not null)
        );
}
