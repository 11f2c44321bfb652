using System.Text.Json;
using System.Text.Json.Nodes;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>
/// The contents of a registry. Soft-deleted versions are included, because records may use their ids.
/// </summary>
internal sealed class RegistryCopy
{
    /// <summary>Each version follows the versions that it references.</summary>
    private readonly List<(string Subject, int Version, JsonObject Body)> _versions = [];
    private readonly HashSet<(string Subject, int Version)> _visited = [];
    private readonly HashSet<(string Subject, int Version)> _live = [];
    private readonly Dictionary<string, JsonObject> _configs = [];

    internal int Versions => _versions.Count;

    internal int Subjects => _versions.DistinctBy(static each => each.Subject).Count();

    internal static async Task<RegistryCopy> ReadAsync(Registry source)
    {
        var copy = new RegistryCopy();
        await copy.ReadConfigAsync(source, subject: null);
        foreach (var subject in await source.SubjectsAsync(withDeleted: true))
        {
            foreach (var version in await source.VersionsAsync(subject, withDeleted: true))
                await copy.ReadVersionAsync(source, subject, version);
            copy._live.UnionWith(
                (await source.VersionsAsync(subject, withDeleted: false)).Select(version => (subject, version))
            );
            await copy.ReadConfigAsync(source, subject);
        }

        return copy;
    }

    /// <summary>Holds the whole target in IMPORT mode meanwhile, so that no client takes one of the ids.</summary>
    internal async Task WriteAsync(Registry target)
    {
        var previous = await target.ModeAsync(subject: null);
        await SetModeAsync(target, "IMPORT");
        try
        {
            foreach (var (subject, version, body) in _versions)
                await ImportAsync(target, subject, version, body);
            foreach (
                var (subject, version, _) in _versions
                    .Where(each => !_live.Contains((each.Subject, each.Version)))
                    .Reverse()
            )
                await target.SendAsync(HttpMethod.Delete, $"{SchemaRegistryClient.PathOf(subject)}/versions/{version}");
            foreach (var (path, config) in _configs)
                await target.SendAsync(HttpMethod.Put, path, config);
        }
        finally
        {
            await SetModeAsync(target, previous);
        }
    }

    /// <summary>Ignores Ctrl-C, so that an interrupted import restores the mode.</summary>
    private static Task<bool> SetModeAsync(Registry target, string mode) =>
        target.Client.Transport.SendAsync(
            HttpMethod.Put,
            "mode?force=true",
            new JsonObject { ["mode"] = mode },
            static _ => true,
            CancellationToken.None
        );

    private static async Task ImportAsync(Registry target, string subject, int version, JsonObject body)
    {
        try
        {
            await target.SendAsync(HttpMethod.Post, $"{SchemaRegistryClient.PathOf(subject)}/versions", body);
        }
        catch (SchemaRegistryException e)
        {
            throw new CliException(
                SchemaFailures.Translate(e).ExitCode,
                $"The import stopped at version {version} of subject {subject}.",
                e.Message,
                "Fix the cause and import again, before clients register schemas that take the remaining ids."
            );
        }
    }

    private static JsonObject ObjectOf(JsonElement json) => JsonObject.Create(json.Clone()) ?? [];

    private async Task ReadVersionAsync(Registry source, string subject, int version)
    {
        if (!_visited.Add((subject, version)))
            return;
        var (found, body) = await source.GetAsync(
            $"{SchemaRegistryClient.PathOf(subject)}/versions/{version}?deleted=true",
            static json => (SchemaRegistryClient.ReadVersion(json), ObjectOf(json))
        );
        foreach (var reference in found.Schema.References.Where(static each => each.Version > 0))
            await ReadVersionAsync(source, reference.Subject, reference.Version);
        _versions.Add((subject, version, body));
    }

    private async Task ReadConfigAsync(Registry source, string? subject)
    {
        var path = Registry.SettingPath("config", subject);
        if (await source.TryGetAsync(path) is not { ValueKind: JsonValueKind.Object } json)
            return;

        // The level has different names in responses and in requests.
        var config = _configs[path] = ObjectOf(json);
        config["compatibility"] = config["compatibilityLevel"]?.ToString();
        config.Remove("compatibilityLevel");
    }
}
