using System.Text;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog profile</c>, and the precedence of settings.</summary>
public class ProfileTests(LiveCluster live)
{
    [Fact]
    public async Task A_profile_leads_to_its_cluster_and_keeps_no_secret()
    {
        var shell = Bare();
        shell.Write("secret", LiveCluster.Password);
        await shell.DoAsync(
            $"profile add live -b {live.LoginServers} --sasl-user admin --sasl-password-file secret --use"
        );

        await shell.DoAsync($"topic create {CliScenario.Unique("profile")}");

        var saved = await File.ReadAllTextAsync(
            Path.Combine(shell.Folder, "raftlog", "profiles.yaml"),
            TestContext.Current.CancellationToken
        );
        Assert.Contains(Path.Combine(shell.Folder, "secret"), saved, StringComparison.Ordinal);
        Assert.DoesNotContain(LiveCluster.Password, saved, StringComparison.Ordinal);
        (await shell.RunAsync("profile add live -b a.example")).Fails(ExitCode.Conflict, "--replace");
        await shell.DoAsync("profile remove live --yes");
        Assert.Contains("bootstrap-servers localhost:9092 default", (await shell.DoAsync("profile show")).Rows);
        (await shell.RunAsync("profile use live")).Fails(ExitCode.NotFound, "Profile live does not exist.");
    }

    [Fact]
    public async Task Flags_take_precedence_and_profile_credentials_go_to_no_other_cluster()
    {
        var shell = Bare();
        await shell.DoAsync("profile add one -b one.example --sasl-user first --use");
        await shell.DoAsync("profile add two -b two.example --sasl-user second");

        Assert.Equal("one.example first", await ShownAsync(""));
        Assert.Equal("one.example flag", await ShownAsync("--sasl-user flag"));
        Assert.Equal("flag.example", await ShownAsync("-b flag.example"));
        shell.Variables["RAFTLOG_PROFILE"] = "two";
        Assert.Equal("two.example second", await ShownAsync(""));
        shell.Variables.Remove("RAFTLOG_PROFILE");
        shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = "variable.example";
        Assert.Equal("variable.example", await ShownAsync(""));
        Assert.Equal("two.example second", await ShownAsync("--profile two"));

        async Task<string> ShownAsync(string words) =>
            string.Join(
                ' ',
                (await shell.DoAsync($"profile show {words}"))
                    .Rows.Select(static row => row.Split(' '))
                    .Where(static row => row[0] is "bootstrap-servers" or "sasl-user")
                    .Select(static row => row[1])
            );
    }

    [Theory]
    [InlineData("--sasl-user admin --sasl-mechanism PLAIN --allow-unencrypted-secrets", false)]
    [InlineData("--sasl-user other", false)]
    [InlineData("--sasl-user admin", true)]
    public async Task The_password_of_one_cluster_is_not_sent_to_another(string login, bool isTried)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.CreateAsync(scene.Payments);
        await scene.DoAsync($"profile add second -b {live.LoginServers} {login}");

        var outcome = await scene.RunAsync("topic copy orders payments --to-profile second");

        if (isTried)
            outcome.Expect(ExitCode.Success);
        else
            outcome.Fails(ExitCode.UsageError, "No password for", "Set sasl-password-file in the profile");
    }

    [Fact]
    public async Task The_file_may_be_written_by_hand()
    {
        var shell = Bare();
        shell.Write(
            "raftlog/profiles.yaml",
            "# mine\r\ncurrent: a\r\nprofiles:\r\n  a: { bootstrap-servers: 'a.example:1', tls-ca: ca.crt }\r\n",
            Encoding.Unicode
        );

        var rows = (await shell.DoAsync("profile show")).Rows;

        Assert.Contains($"tls-ca {Path.Combine(shell.Folder, "raftlog", "ca.crt")} profile a", rows);
        Assert.Contains("admin-url https://a.example:9644 default, unless a broker advertises one", rows);
    }

    [Theory]
    [InlineData(
        "profiles:\n  a:\n    bootstrap-server: x\n",
        "profiles.yaml:3:5: unknown key 'bootstrap-server'; did you mean 'bootstrap-servers'?"
    )]
    [InlineData("profiles: [a]\n", "profiles.yaml:1:11: expected a mapping")]
    [InlineData("profiles: {a\n", "profiles.yaml:")]
    [InlineData("current: a\nprofiles:\n  a: { tls: maybe }\n", "tls (from profile a) is 'maybe'")]
    public async Task A_mistake_in_the_file_is_reported_with_its_location(string text, string reason)
    {
        var shell = Bare();
        shell.Write("raftlog/profiles.yaml", text);

        (await shell.RunAsync("profile show")).Fails(ExitCode.UsageError, reason);
    }

    private Shell Bare() => new(live.WithoutBroker().Folder);
}
