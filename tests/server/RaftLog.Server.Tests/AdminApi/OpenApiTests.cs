using System.Text.RegularExpressions;
using RaftLog.Admin;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.Tests.Configuration;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>
/// The OpenAPI document is made from the table of routes; RAFTLOG_REWRITE=1 rewrites it where it differs.
/// </summary>
[Collection(SharedCluster.Name)]
public sealed partial class OpenApiTests(SharedCluster cluster)
{
    private static readonly string Root = Repository.Root;

    [Fact]
    public async Task The_served_document_matches_the_routes()
    {
        var expected = new OpenApiDocument().Write();

        ConfigurationReferenceTests.Rewrite(
            Path.Combine(Root, "src", "RaftLog.Server.AdminApi", "openapi.json"),
            expected
        );

        Assert.True(
            expected == (await cluster.Api.SendAsync(AdminContract.OpenApiPath)).Text,
            "Run this test with RAFTLOG_REWRITE=1, and build again."
        );
    }

    [Fact]
    public void The_manual_lists_the_same_routes()
    {
        var listed = RouteRow()
            .Matches(File.ReadAllText(Path.Combine(Root, "docs", "reference", "admin-api.md")))
            .Select(static row => row.Groups[1].Value);

        Assert.Equal(ApiRoutes.All.Select(static route => $"{route.Method} {route.Path}"), listed);
    }

    [GeneratedRegex(@"^\| `((?:GET|POST|DELETE) \S+)`", RegexOptions.Multiline)]
    private static partial Regex RouteRow();
}
