namespace RaftLog.BugBank;

/// <summary>
/// Generates the source files with planted bugs, in one folder per project, and the flags that enable the bugs.
/// </summary>
internal static class PlantedSources
{
    /// <summary>The flags go in the project that all others reference, so that any project can use them.</summary>
    private const string Switches = "src/RaftLog.Primitives/Bugs.cs";

    /// <summary>Writes only changed files, to keep the next build incremental.</summary>
    internal static void Write(string folder, Planter planter)
    {
        var files = planter
            .Sources()
            .Append(KeyValuePair.Create(Switches, SwitchesFor(planter.Names)))
            .ToDictionary(source => Path.Combine(folder, source.Key.Split('/', 2)[1]), source => source.Value);
        Directory.CreateDirectory(folder);
        foreach (
            var stale in Directory
                .EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
                .Where(path => !files.ContainsKey(path))
        )
            File.Delete(stale);
        foreach (var (path, text) in files)
        {
            if (File.Exists(path) && File.ReadAllText(path) == text)
                continue;
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    private static string SwitchesFor(IEnumerable<string> names) =>
        $$"""
            #pragma warning disable CS1591 // What each bug does is described in the bank, once.
            namespace RaftLog;

            /// <summary>The planted bugs. Each is disabled until its flag is set.</summary>
            public static class Bugs
            {
                {{string.Join("\n    ", names.Select(name => $"public static bool {name};"))}}

                /// <summary>Enables the bug named by RAFTLOG_BUG, in any program built with the bank.</summary>
                [System.Runtime.CompilerServices.ModuleInitializer]
                internal static void Choose()
                {
                    if (Environment.GetEnvironmentVariable("RAFTLOG_BUG") is not { Length: > 0 } name) return;
                    var bug = typeof(Bugs).GetField(name) ?? throw new InvalidOperationException($"RAFTLOG_BUG names no bug that is planted: {name}");
                    bug.SetValue(null, true);
                }
            }

            """;
}
