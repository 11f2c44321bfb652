using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace RaftLog.Tidy.Tests;

/// <summary>Checks the allowed dependencies between projects (docs/internals/adr/0001-house.md).</summary>
public partial class ProjectGraphTests
{
    private static readonly string[] ServerLibraries =
    [
        "Admin",
        "Configs",
        "Options",
        "Coordination",
        "Replication",
        "Protocol",
        "Net",
        "Storage",
        "PeerProtocol",
        "Raft",
        "Records",
        "Primitives",
    ];

    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Contract"] = [],
        ["Options"] = [],
        ["Primitives"] = ["Contract"],
        ["Configs"] = ["Primitives"],
        ["Records"] = ["Primitives"],
        ["Raft"] = ["Primitives"],
        ["Net"] = ["Primitives"],
        ["Storage"] = ["Primitives", "Records"],
        ["S3"] = ["Storage"],
        ["Azure"] = ["Storage"],
        ["Protocol.Generator"] = [],
        ["Protocol"] = ["Records", "Primitives", "Protocol.Generator"],
        ["PeerProtocol"] = ["Raft", "Net", "Records", "Primitives"],
        ["Replication"] = ["Configs", "Raft", "Storage", "PeerProtocol", "Records", "Primitives"],
        ["Coordination"] = ["Configs", "Raft", "Protocol", "Records", "Primitives", "Protocol.Generator"],
        ["Admin"] = ["Coordination"],
        ["Client.Core"] = ["Protocol"],
        ["Client"] = ["Client.Core", "Protocol", "Records", "Primitives"],
        ["Schemas"] = ["Records"],
        ["Client.SchemaRegistry"] = ["Client"],
        ["Client.SchemaRegistry.Avro"] = ["Client.SchemaRegistry"],
        ["Client.SchemaRegistry.Json"] = ["Client.SchemaRegistry"],
        ["Client.SchemaRegistry.Protobuf"] = ["Client.SchemaRegistry"],
        ["Client.Hosting"] = ["Client"],
        ["Client.EntityFrameworkCore"] = ["Client.Hosting"],
        ["Broker.Hosting"] = ["Client", "Server"],
        ["Aspire.Hosting"] = ["Client", "Testing"],
        ["Cli"] = ["Admin", "Client", "Client.SchemaRegistry", "Server.Launcher"],
        ["Testing"] = ["Client", "Broker.Hosting"],
        ["Server.Observability"] = [.. ServerLibraries],
        ["Server.Security"] = ["Server.Observability", .. ServerLibraries],
        ["Server.Configuration"] = ["Server.Security", "Server.Observability", .. ServerLibraries],
        ["Server.Cluster"] =
        [
            "S3",
            "Azure",
            "Server.Configuration",
            "Server.Security",
            "Server.Observability",
            .. ServerLibraries,
        ],
        ["Server.CoordinatorRuntime"] = ["Server.Cluster", "Server.Observability", .. ServerLibraries],
        ["Server.KafkaApi"] =
        [
            "Server.CoordinatorRuntime",
            "Server.Cluster",
            "Server.Security",
            "Server.Observability",
            .. ServerLibraries,
        ],
        ["Server.SchemaRegistry"] =
        [
            "Schemas",
            "Server.KafkaApi",
            "Server.CoordinatorRuntime",
            "Server.Cluster",
            "Server.Security",
            "Server.Observability",
        ],
        ["Server.Mirroring"] =
        [
            "Client.Core",
            "Server.SchemaRegistry",
            "Server.CoordinatorRuntime",
            "Server.Cluster",
            "Server.Configuration",
            "Server.Security",
            "Server.Observability",
        ],
        ["Server.AdminApi"] =
        [
            "Server.Mirroring",
            "Server.SchemaRegistry",
            "Server.KafkaApi",
            "Server.CoordinatorRuntime",
            "Server.Cluster",
            "Server.Configuration",
            "Server.Security",
            "Server.Observability",
            .. ServerLibraries,
        ],
        ["Server"] =
        [
            "Server.AdminApi",
            "Server.Mirroring",
            "Server.SchemaRegistry",
            "Server.KafkaApi",
            "Server.CoordinatorRuntime",
            "Server.Cluster",
            "Server.Configuration",
            "Server.Security",
            "Server.Observability",
            .. ServerLibraries,
        ],
        ["Server.Launcher"] = ["Server", "Server.Configuration", "Server.Observability"],
    };

    [Fact]
    public void Every_project_references_only_what_the_graph_allows()
    {
        var wrong = new List<string>();
        foreach (var path in Repository.Files(".csproj").Where(IsLibrary))
        {
            var project = Name(path);
            Assert.True(
                Allowed.ContainsKey(project),
                $"{path} is not in the graph: add it here and to docs/internals/adr/0001-house.md."
            );
            wrong.AddRange(References(path).Except(Allowed[project]).Select(r => $"{project} -> {r}"));
        }

        Assert.Empty(wrong);
    }

    /// <summary>Project references are transitive, so the compiler accepts more than the graph allows.</summary>
    [Fact]
    public void Server_projects_use_each_other_only_as_the_graph_allows()
    {
        var uses = SourceFile
            .ProductUses.Where(static use =>
                IsServer(use.From) && IsServer(use.To) && use.From.Project != use.To.Project
            )
            .ToList();
        var wrong = uses.Where(static use => !Allowed[use.From.Project].Contains(use.To.Project)).ToList();

        Assert.NotEmpty(uses);
        if (wrong.Count > 0)
            Assert.Fail($"The project graph does not allow these references:\n{string.Join('\n', wrong)}");

        static bool IsServer(SourceFile file) => file.Project.StartsWith("Server", StringComparison.Ordinal);
    }

    /// <summary>
    /// The CLI embeds a broker, so the compiler lets every verb use it. A verb that talks to a cluster shares only
    /// <c>RaftLog.Admin</c> and the libraries below it with the broker.
    /// </summary>
    [Fact]
    public void The_CLI_uses_the_server_only_where_it_runs_server_code()
    {
        const string Cli = "clients/RaftLog.Cli/";
        var users = Repository
            .Files(".cs")
            .Where(static path =>
                path.StartsWith(Cli, StringComparison.Ordinal) && ServerNamespace().IsMatch(Repository.Read(path))
            )
            .Select(static path => path[Cli.Length..])
            .Select(static path => path.StartsWith("Brokers/", StringComparison.Ordinal) ? "Brokers/" : path);

        Assert.Equal(
            [
                "Brokers/", // dev, broker run and the offline verbs
                "Program.cs", // shares the process setup with raftlog-broker
                "Schemas/ImportPlan.cs", // rehearses an import in an offline registry
            ],
            users.Distinct().Order(StringComparer.Ordinal)
        );
    }

    /// <summary>
    /// A linked source file is a dependency that the graph does not show. Use a project reference instead.
    /// </summary>
    [Fact]
    public void Only_the_bug_bank_links_source_files()
    {
        var linking = Repository
            .Files(".csproj", ".props", ".targets")
            .Where(static path =>
                XDocument.Parse(Repository.Read(path)).Descendants("Compile").Attributes("Include").Any()
            );

        Assert.Equal(["tests/simulation/RaftLog.BugBank/BugBank.props"], linking);
    }

    [Fact]
    public void Pure_projects_carry_the_banned_symbols_list()
    {
        foreach (var project in new[] { "Raft", "Coordination", "Configs" })
        {
            var text = Repository.Read($"src/RaftLog.{project}/RaftLog.{project}.csproj");
            Assert.Contains("BannedSymbols.PureProjects.txt", text, StringComparison.Ordinal);
            Assert.Contains("Microsoft.CodeAnalysis.BannedApiAnalyzers", text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = Repository.Read("RaftLog.sln").Replace('\\', '/');

        Assert.DoesNotContain(Repository.Files(".csproj"), p =>
            !solution.Contains($"\"{p}\"", StringComparison.Ordinal)
        );
    }

    private static bool IsLibrary(string path) =>
        path.StartsWith("src/", StringComparison.Ordinal)
        || (
            path.StartsWith("clients/", StringComparison.Ordinal)
            && !path.StartsWith("clients/samples/", StringComparison.Ordinal)
        );

    private static IEnumerable<string> References(string path) =>
        XDocument
            .Parse(Repository.Read(path))
            .Descendants("ProjectReference")
            .Select(r => Name(r.Attribute("Include")!.Value));

    private static string Name(string path) =>
        Path.GetFileNameWithoutExtension(path.Replace('\\', '/'))["RaftLog.".Length..];

    /// <summary>Matches a using directive, or a qualified name, which may omit <c>RaftLog</c>.</summary>
    [GeneratedRegex(@"(?:\bRaftLog\.|(?<![\w.])(?=\w+\.[A-Z]))(?:Server|Replication|Storage|PeerProtocol|Raft|Net)\b")]
    private static partial Regex ServerNamespace();
}
