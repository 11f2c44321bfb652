using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using RaftLog.Cli.Brokers;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog dev</c>, <c>broker run</c> and <c>broker config</c>.</summary>
public partial class BrokerTests(LiveCluster live)
{
    [Fact]
    public async Task The_lines_that_dev_prints_can_be_copied()
    {
        var shell = live.WithoutBroker();
        var dev = shell.Start(["dev", "--ephemeral", .. Samples.FreePorts], Stream.Null);
        var lines = (await dev.WaitForTextAsync("consume greetings"))
            .Split('\n')
            .Where(static line => line.Contains("greetings", StringComparison.Ordinal))
            .ToArray();

        (await Example.Of(lines[0]).Start(shell).Ended).Expect(ExitCode.Success);
        var consumed = await Example.Of(lines[1]).Start(shell, "-n", "1").Ended;

        Assert.Equal("hello\n", consumed.Out);
        var registry = (await dev.WaitForTextAsync("Schemas")).Split("Schemas  ")[1].Split('\n')[0];
        await shell.DoAsync($"schema list --schema-registry-url {registry}");
        Assert.Matches(@"Console  http://localhost:\d+\n", (await dev.InterruptAsync()).Expect(ExitCode.Success).Out);
        Assert.Empty(Directory.EnumerateFileSystemEntries(shell.Folder));
    }

    [Fact]
    public async Task A_cluster_keeps_its_data_and_its_size()
    {
        var shell = live.WithoutBroker();
        var (dev, client) = await Samples.StartDevAsync(live, shell, "--nodes", "3");
        await client.DoAsync("produce kept", "one");
        var stopped = await dev.InterruptAsync();
        stopped.Expect(ExitCode.Success);
        Assert.DoesNotContain("still leading", stopped.Error, StringComparison.Ordinal);

        (await shell.RunAsync(["dev", "--nodes", "1", .. Samples.FreePorts])).Fails(
            ExitCode.Conflict,
            "was created for 3 brokers"
        );
        (dev, client) = await Samples.StartDevAsync(live, shell);

        Assert.Equal("one\n", (await client.DoAsync("consume kept -n 1")).Out);
        Assert.StartsWith("kept 1 3 ", (await client.DoAsync("topic list")).Rows[1], StringComparison.Ordinal);
        (await dev.InterruptAsync()).Expect(ExitCode.Success);
        Assert.True(File.Exists(Path.Combine(shell.Folder, ".raftlog", ".gitignore")));
    }

    [Fact]
    public async Task Dev_stops_and_says_why_if_its_data_is_moved_away()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows cannot move a folder with open files.");
        var shell = live.WithoutBroker();
        var (dev, _) = await Samples.StartDevAsync(live, shell, "--data-dir", "mine");

        Directory.Move(Path.Combine(shell.Folder, "mine"), Path.Combine(shell.Folder, "moved"));

        (await dev.Ended.WaitAsync(RunningCommand.WaitTimeout, TestContext.Current.CancellationToken)).Fails(
            ExitCode.Failed,
            "was deleted or moved"
        );
    }

    [Fact]
    public async Task Dev_keeps_its_data_in_the_folder_that_it_is_given()
    {
        var shell = live.WithoutBroker();
        var (dev, _) = await Samples.StartDevAsync(live, shell, "--data-dir", "mine");
        (await dev.InterruptAsync()).Expect(ExitCode.Success);

        var folder = Assert.Single(Directory.GetFileSystemEntries(shell.Folder));
        Assert.Equal("mine", Path.GetFileName(folder));
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(folder, "node-1")));
    }

    [Fact]
    public void Further_brokers_of_dev_take_the_next_ports()
    {
        var dev = new DevOptions(
            3,
            new DevPorts("--port", "", 7000, 3),
            new DevPorts("--admin-port", "", 8000, 3),
            Folder: null
        );

        var brokers = Enumerable.Range(1, 3).Select(node => dev.Parse(node, []).Options);

        Assert.Equal(
            [(7000, 8000), (7001, 8001), (7002, 8002)],
            brokers.Select(static broker => (broker.Listeners[0].Port, broker.Admin.Port))
        );
    }

    [Theory]
    [InlineData("--admin-port 0", "--port")]
    [InlineData("--port 0", "--admin-port")]
    [InlineData("--port 0 --admin-port 0", "--schema-registry-port")]
    [InlineData("--nodes 3 --admin-port 0", "--port")]
    [InlineData("--nodes 3 --port 0", "--admin-port")]
    public async Task Dev_says_which_port_is_taken_and_leaves_the_folder_as_it_was(string others, string option)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var (shell, port) = (live.WithoutBroker(), ((IPEndPoint)taken.LocalEndpoint).Port);
        var own = shell.Write("own.txt", "was here");

        foreach (var where in (string[])["", "--data-dir ."])
        {
            var outcome = await shell.RunAsync($"dev {others} {option} {port} {where}");

            outcome.Fails(ExitCode.Failed, $"Port {port}", "is in use", $"choose a different {option};");
            Assert.Equal([own], Directory.GetFileSystemEntries(shell.Folder));
        }
    }

    [Fact]
    public async Task Dev_refuses_ports_that_overlap_and_opens_none_to_other_machines()
    {
        var shell = live.WithoutBroker();

        await shell.DoAsync("dev --dry-run --nodes 3 --admin-port 9095");
        (await shell.RunAsync("dev --dry-run --nodes 3 --admin-port 9094")).Fails(
            ExitCode.UsageError,
            "--port 9092 and --admin-port 9094 must be at least 3 apart"
        );
        (await shell.RunAsync("dev --dry-run --set listeners.0.address=0.0.0.0")).Fails(
            ExitCode.UsageError,
            "raftlog broker run"
        );
        (await shell.RunAsync("dev --dry-run --set topicDefaults.retention.mss=1")).Fails(
            ExitCode.UsageError,
            "did you mean 'retention.ms'?"
        );
    }

    [Fact]
    public async Task Dev_warns_only_of_settings_that_have_no_effect()
    {
        const string Administrator = "--set security.administrator.name=a --set security.administrator.password=b";
        var shell = live.WithoutBroker();

        Assert.DoesNotContain(
            "Warning",
            (await shell.DoAsync("dev --dry-run --nodes 3")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "security.administrator has no effect",
            (await shell.DoAsync($"dev --dry-run {Administrator}")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Run_has_the_ready_line_and_the_exit_codes_of_the_broker()
    {
        var scene = new CliScenario(live);
        await Samples.BrokerYamlAsync(scene);
        var broker = scene.Shell.Start("broker run --set node.id=7");

        var ready = ReadyLine().Match(await broker.WaitForTextAsync("startup="));
        await live.WithoutBroker().DoAsync($"topic list -b {ready.Groups[1].Value}");

        (await broker.InterruptAsync()).Expect(ExitCode.Success);
        Assert.Contains(
            "--set node.id=x: ",
            (await scene.RunAsync("broker run --set node.id=x")).Expect(ExitCode.UsageError).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Check_reports_all_config_errors_with_their_locations()
    {
        var shell = live.WithoutBroker();
        var file = shell.Write("broker.yaml", "node:\n  dataDri: x\n");
        shell.Variables["RAFTLOG__ADMIN__PORT"] = "99999";

        var outcome = (await shell.RunAsync("broker config check -o json")).Fails(
            ExitCode.UsageError,
            "2 errors",
            "did you mean 'dataDir'?"
        );

        Assert.Equal(
            [$"{file}:2:3", "RAFTLOG__ADMIN__PORT"],
            outcome.Items.Select(static finding => finding.GetProperty("source").GetString())
        );
        (await shell.RunAsync("broker config check --config nowhere.yaml")).Fails(ExitCode.UsageError, "no such file");
    }

    [Fact]
    public async Task Check_reports_the_files_with_which_a_broker_would_not_start()
    {
        var shell = live.WithoutBroker();
        var empty = shell.Write("empty.txt", "");
        var file = shell.Write(
            "broker.yaml",
            $$"""
            security: { administrator: { name: me, passwordFile: '{{empty}}' } }
            admin: { tokenFile: '{{empty}}', oauth: { issuer: i, audience: a, jwksFile: '{{empty}}' } }
            cluster:
              seeds: 1@127.0.0.1:19091,2@127.0.0.1:19092,3@127.0.0.1:19093
              secretFile: '{{empty}}'
              listener: { tls: { certificate: '{{empty}}', key: '{{empty}}', ca: '{{empty}}' } }
            tiering: { url: 's3://bucket/prefix', accessKey: a, secretKeyFile: '{{empty}}' }
            """
        );

        var outcome = (await shell.RunAsync("broker config check -o json")).Fails(
            ExitCode.UsageError,
            "6 errors",
            $"{file}:1:"
        );

        Assert.Equal(
            [
                "security.administrator.passwordFile",
                "admin.tokenFile",
                "admin.oauth.jwksFile",
                "cluster.secretFile",
                "cluster.listener.tls.ca",
                "tiering.secretKeyFile",
            ],
            outcome.Items.Select(static finding => finding.GetProperty("key").GetString())
        );
    }

    [Theory]
    [InlineData("tiering.caFile", "tiering: { url: 's3://bucket/prefix', accessKey: a, secretKey: b, caFile: no.crt }")]
    [InlineData(
        "mirrorSources.0.tls.ca",
        "mirrorSources: [{ name: k, bootstrapServers: 'localhost:1', security: tls, tls: { ca: no.crt } }]"
    )]
    [InlineData(
        "mirrorSources.0.sasl.passwordFile",
        "mirrorSources: [{ name: k, bootstrapServers: 'localhost:1', security: saslPlaintext, sasl: { username: u, passwordFile: no.txt } }]"
    )]
    public async Task Check_reports_a_missing_file_of_the_object_store_or_of_a_mirror(string key, string yaml)
    {
        var shell = live.WithoutBroker();
        shell.Write("broker.yaml", yaml);

        var outcome = (await shell.RunAsync("broker config check -o json")).Expect(ExitCode.UsageError);

        Assert.Equal(key, Assert.Single(outcome.Items).GetProperty("key").GetString());
    }

    [Fact]
    public async Task Show_says_where_each_value_comes_from_and_hides_the_password()
    {
        var shell = live.WithoutBroker();
        var file = shell.Write(
            "broker.yaml",
            "node:\n  id: 5\n  rack: a\nlisteners:\n  - security: saslPlaintext\nsecurity:\n  administrator: { name: me, password: hunter2-hunter2 }\n"
        );
        shell.Variables["RAFTLOG__NODE__RACK"] = "b";

        var outcome = await shell.DoAsync(
            "broker config show --all --set topicDefaults.retention.ms=1h --set cluster.seeds=5@127.0.0.1:19093"
        );

        Assert.Superset(
            new HashSet<string>
            {
                $"node.id 5 {file}:2:3",
                "node.rack b RAFTLOG__NODE__RACK",
                "listeners.0.port 9092 default",
                "topicDefaults.retention.ms 3600000 --set",
                "cluster.seeds.0.id 5 --set",
                $"security.administrator.password (hidden) {file}:7:30",
            },
            outcome.Rows.ToHashSet()
        );
        Assert.DoesNotContain(
            "hunter2",
            (await shell.DoAsync("broker config show -v -o json --set security.administrator.password=hunter2-again"))
                .ToString()
                .Split("exit code")[1],
            StringComparison.Ordinal
        );
    }

    [GeneratedRegex(@"^RaftLog is ready: kafka=(\S+) admin=\S+ node=7 ")]
    private static partial Regex ReadyLine();
}
