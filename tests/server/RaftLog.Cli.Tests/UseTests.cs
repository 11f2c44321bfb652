using System.Net;
using System.Net.Sockets;

namespace RaftLog.Cli.Tests;

/// <summary>Argument parsing, confirmation prompts and exit codes.</summary>
public class UseTests(LiveCluster live)
{
    [Theory]
    [InlineData("topik list", "Unknown command 'topik'. Did you mean topic?")]
    [InlineData("topic", "Specify one of these commands: list, create")]
    [InlineData("topic create", "TOPIC is missing.")]
    [InlineData("topic create a --partitons 3", "Unknown option --partitons. Did you mean --partitions?")]
    [InlineData("topic create a -p 0", "--partitions is '0', but must be a whole number, 1 or more.")]
    [InlineData("topic create a -r 99999", "--replicas is '99999', but must be a whole number from 1 to 32767.")]
    [InlineData("topic create a -p", "--partitions needs a value.")]
    [InlineData("topic create a -c retention.ms", "must be NAME=VALUE.")]
    [InlineData("topic create a -c a=1 -c a=2", "a is given twice.")]
    [InlineData("topic list surplus", "Too many arguments. Usage: raftlog topic list [options]")]
    [InlineData("topic list -o xml", "must be one of table, wide, json, jsonl, yaml.")]
    [InlineData("topic list -o json -o yaml", "expects a single argument")]
    [InlineData("topic list --timeout 5", "with a unit")]
    [InlineData(
        "topic list -b http://node1:9092",
        "bootstrap-servers (from --bootstrap-servers) must be a list of addresses such as localhost:9092"
    )]
    [InlineData("topic list --sasl-mechanism ntlm", "must be one of SCRAM-SHA-512")]
    [InlineData("topic list --sasl-mechanism plain --sasl-user a", "add --tls")]
    [InlineData("topic list --sasl-user a", "set RAFTLOG_SASL_PASSWORD")]
    [InlineData("topic list --sasl-user a --sasl-password-file nowhere", "File not found. Its name is omitted")]
    public async Task A_usage_error_is_reported_before_connecting(string line, string reason) =>
        Assert.Empty((await live.WithoutBroker().RunAsync(line)).Fails(ExitCode.UsageError, reason).Out);

    [Theory]
    [InlineData("user add alice hunter2")]
    [InlineData("user passwd alice -- hunter2")]
    [InlineData("topic list --sasl-user alice hunter2")]
    [InlineData("--sasl-user alice hunter2 topic list")]
    [InlineData("topic list --password hunter2")]
    [InlineData("topic create a --password=hunter2")]
    [InlineData("topic list --admin-url http://me:hunter2@localhost")]
    [InlineData("topic list -b me:hunter2@localhost:9092")]
    public async Task A_misplaced_password_is_not_echoed(string line)
    {
        var outcome = (await live.WithoutBroker().RunAsync($"{line} -o json")).Fails(ExitCode.UsageError);

        Assert.DoesNotContain("hunter2", outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("--help")]
    public async Task The_help_lists_commands_options_and_exit_codes(string line) =>
        Assert.Matches(
            "(?s)Commands:.*  topic .*--bootstrap-servers HOST:PORT.*Exit codes:",
            (await live.WithoutBroker().DoAsync(line)).Out
        );

    [Fact]
    public async Task Destructive_commands_require_confirmation()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        (await scene.RunAsync("topic delete orders", "y\n")).Fails(
            ExitCode.UsageError,
            "stdin is not a terminal",
            "--yes"
        );
        Assert.StartsWith(
            $"Would delete topic {scene.Orders}",
            (await scene.DoAsync("topic delete orders --dry-run --yes")).Out,
            StringComparison.Ordinal
        );
        scene.Shell.IsTerminal = true;
        (await scene.RunAsync("topic delete orders", "\n")).Fails(
            ExitCode.Failed,
            $"This will delete topic {scene.Orders}",
            $"Continue on {live.LoginServers}? [y/N]"
        );
        Assert.Contains(scene.Orders, (await scene.DoAsync("topic list -q")).Lines);

        await scene.DoAsync("topic delete orders", "Y\r\n");
        Assert.DoesNotContain(scene.Orders, (await scene.DoAsync("topic list -q")).Lines);
    }

    [Fact]
    public async Task A_partial_failure_exits_1_and_completes_the_other_items()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        var outcome = (await scene.RunAsync("topic create orders payments -o json")).Fails(
            ExitCode.Failed,
            "TOPIC_ALREADY_EXISTS",
            "1 of 2 changes failed"
        );

        Assert.Equal(["failed", "done"], outcome.Items.Select(static item => item.GetProperty("status").GetString()));
        Assert.Equal(6, outcome.Items[0].GetProperty("error").GetProperty("exitCode").GetInt32());
    }

    [Fact]
    public async Task A_command_to_an_unresponsive_broker_ends_by_timeout_or_interrupt()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var (shell, line) = (live.WithoutBroker(), $"topic list -b {silent.LocalEndpoint}");

        (await shell.RunAsync($"{line} --timeout 1ms")).Fails(ExitCode.TimedOut, "--timeout", "raftlog cluster health");
        Assert.Contains(
            "once its cluster has formed",
            (await shell.RunAsync($"{line} -X socket.connection.setup.timeout.ms=500 -X request.timeout.ms=500")).Error,
            StringComparison.Ordinal
        );
        Assert.Empty((await shell.Start(line).InterruptAsync()).Expect(ExitCode.Interrupted).Error);
    }

    [Fact]
    public async Task A_password_comes_from_a_file_as_it_was_saved_or_from_the_terminal()
    {
        var shell = live.ShellOf(LiveCluster.User, "not-the-password");
        shell.Write("secret.txt", LiveCluster.Password + "\r\n", System.Text.Encoding.Unicode);

        var rejected = (await shell.RunAsync("topic list -v")).Fails(
            ExitCode.NotAuthorized,
            "Cannot authenticate to",
            "sasl-user: admin (from RAFTLOG_SASL_USER)",
            "Check --sasl-mechanism"
        );
        Assert.DoesNotContain("not-the-password", rejected.Error, StringComparison.Ordinal);
        await shell.DoAsync("topic list --sasl-password-file secret.txt");
        shell.Variables.Remove("RAFTLOG_SASL_PASSWORD");
        shell.IsTerminal = true;
        Assert.StartsWith(
            "Password for admin: \n",
            (await shell.DoAsync("topic list", LiveCluster.Password)).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_wrong_password_is_reported_even_if_one_broker_is_down()
    {
        using var down = HeldPort.Refusing();
        var shell = live.ShellOf(LiveCluster.User, "not-the-password");
        shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] =
            $"{down.EndPoint},{shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"]}";

        (await shell.RunAsync("topic list")).Fails(ExitCode.NotAuthorized, "Cannot authenticate to");
    }
}
