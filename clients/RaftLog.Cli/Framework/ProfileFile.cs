using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace RaftLog.Cli;

/// <summary>
/// The user's <c>profiles.yaml</c>: each profile's settings, keyed by flag name, and the current profile. It holds no
/// secrets.
/// </summary>
internal sealed class ProfileFile
{
    /// <summary>The environment variable that selects a profile for one shell.</summary>
    internal const string Variable = "RAFTLOG_PROFILE";

    private ProfileFile(string folder) => Folder = folder;

    /// <summary>The base directory for relative paths in the file.</summary>
    internal string Folder { get; }

    internal string Location => Path.Combine(Folder, "profiles.yaml");

    internal string? Current { get; set; }

    internal SortedDictionary<string, Dictionary<string, string>> Profiles { get; } = new(StringComparer.Ordinal);

    /// <summary>Reads the file. A missing file means no profiles.</summary>
    /// <exception cref="CliException">The file is unreadable or invalid.</exception>
    internal static ProfileFile Read(Invocation run)
    {
        var cliEnvironment = run.CliEnvironment;
        var home = cliEnvironment.Variable("XDG_CONFIG_HOME")
            ?? Environment.GetFolderPath(
                Environment.SpecialFolder.ApplicationData,
                Environment.SpecialFolderOption.DoNotVerify
            );
        var file = new ProfileFile(cliEnvironment.FullPath(Path.Combine(home, "raftlog")));
        if (!File.Exists(file.Location))
            return file;
        var yaml = new YamlStream();
        try
        {
            yaml.Load(new StringReader(UserFile.ReadText("profiles", file.Location)));
        }
        catch (YamlException e)
        {
            throw file.ParseError(e.Start, e.Message);
        }
        catch (InvalidOperationException)
        {
            // The YAML scanner throws this for an unclosed bracket.
            throw file.ParseError(Mark.Empty, "invalid YAML");
        }

        foreach (var document in yaml.Documents)
            file.LoadDocument(document.RootNode, [.. run.Root.Connection.All.Select(static setting => setting.Key)]);
        return file;
    }

    /// <exception cref="CliException">There is no such profile.</exception>
    internal Dictionary<string, string> Find(string name) =>
        Profiles.GetValueOrDefault(name)
        ?? throw new CliException(
            ExitCode.NotFound,
            $"Profile {name} does not exist.",
            Profiles.Count == 0
                ? $"{Location} defines no profiles."
                : $"{Location} defines {string.Join(", ", Profiles.Keys)}.",
            $"Choose another profile, or create it: raftlog profile add {name} -b HOST:PORT"
        );

    /// <summary>Replaces the file atomically. A symbolic link is preserved.</summary>
    internal async Task SaveAsync()
    {
        var root = new YamlMappingNode();
        if (Current is not null)
            root.Add("current", Current);
        root.Add(
            "profiles",
            new YamlMappingNode(
                Profiles.Select(static profile =>
                    Pair(profile.Key, new YamlMappingNode(profile.Value.Select(static s => Pair(s.Key, s.Value))))
                )
            )
        );
        Directory.CreateDirectory(Folder);
        var target = File.Exists(Location)
            ? File.ResolveLinkTarget(Location, returnFinalTarget: true)?.FullName ?? Location
            : Location;
        var temporaryPath = $"{target}.{Environment.ProcessId}.tmp";
        await using var text = new StringWriter();
        new YamlStream(new YamlDocument(root)).Save(text, assignAnchors: false);
        await File.WriteAllTextAsync(temporaryPath, text.ToString());
        File.Move(temporaryPath, target, overwrite: true);

        static KeyValuePair<YamlNode, YamlNode> Pair(YamlNode key, YamlNode value) => new(key, value);
    }

    private void LoadDocument(YamlNode root, string[] keys)
    {
        foreach (var (name, node) in EntriesOf(root, ["current", "profiles"]))
        {
            if (name == "current")
            {
                Current = TextOf(node) is { Length: > 0 } current ? current : null;
                continue;
            }

            foreach (var (profile, settings) in EntriesOf(node, known: null))
                Profiles[profile] = EntriesOf(settings, keys)
                    .ToDictionary(static entry => entry.Name, entry => TextOf(entry.Value));
        }
    }

    private IEnumerable<(string Name, YamlNode Value)> EntriesOf(YamlNode node, string[]? known)
    {
        if (node is YamlScalarNode { Value: null or "" })
            yield break;
        foreach (
            var (key, value) in (node as YamlMappingNode ?? throw ParseError(node.Start, "expected a mapping")).Children
        )
        {
            var name = TextOf(key);
            if (known?.Contains(name) == false)
                throw ParseError(
                    key.Start,
                    $"unknown key '{name}'{(Spelling.Closest(name, known) is { } near ? $"; did you mean '{near}'?" : "")}"
                );
            yield return (name, value);
        }
    }

    private string TextOf(YamlNode node) =>
        (node as YamlScalarNode ?? throw ParseError(node.Start, "expected a single value")).Value ?? "";

    private CliException ParseError(Mark position, string problem) =>
        new(
            ExitCode.UsageError,
            "The profiles cannot be read.",
            $"{Location}:{position.Line}:{position.Column}: {problem}",
            "Correct the file, or delete it."
        );
}
