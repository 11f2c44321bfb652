using RaftLog.Coordination.Metadata;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Backs up and restores the schema registry.</summary>
public class SchemaBackupTests
{
    private readonly TestObjectStore _store = new();

    [Fact]
    public async Task A_new_schema_does_not_wait_for_the_upload_interval()
    {
        await using var live = await StartAsync();
        await RegisterAsync(live, "int");

        var schemas = live.Cluster[1]
            .Server!.Node.Host.Partitions.Single(static each => each.Name.Topic == TopicNames.Schemas);
        Assert.True(schemas.Settings.Tiering.UploadsAtOnce);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_registry_of_the_new_cluster_conflicts_only_with_a_restored_registry(bool hasSchemas)
    {
        await using (var source = await StartAsync())
        {
            if (hasSchemas)
                await RegisterAsync(source, "int");
            await BackupTests.BackUpAsync(new CliScenario(source));
        }

        await using var target = await StartAsync();
        await RegisterAsync(target, "long");
        var (shell, option) = (target.PlainAdministrator(), $" --exclude {TopicNames.Schemas}");

        if (hasSchemas)
            (await shell.RunAsync("cluster restore")).Fails(ExitCode.Conflict, option);
        await shell.DoAsync("cluster restore" + (hasSchemas ? option : ""));

        await shell.DoAsync("schema get long");
    }

    [Fact]
    public async Task A_restored_registry_and_its_imported_copy_assign_different_ids()
    {
        await using (var lost = await StartAsync())
        {
            await RegisterAsync(lost, "int");
            await BackupTests.BackUpAsync(new CliScenario(lost));
        }

        await using var primary = await StartAsync();
        await primary.PlainAdministrator().DoAsync("cluster restore");
        await using var standby = await LiveCluster.StartAsync(1);
        var shell = standby.PlainAdministrator();
        shell.Write("password", LiveCluster.Password);

        await shell.DoAsync(
            $"schema import {primary.Cluster[1].Server!.SchemaRegistryUrl} --source-user {LiveCluster.User} --source-password-file password"
        );

        Assert.NotEqual(await RegisterAsync(primary, "long"), await RegisterAsync(standby, "string"));
    }

    private static async Task<int> RegisterAsync(LiveCluster live, string type)
    {
        var shell = live.PlainAdministrator();
        shell.Write("schema.avsc", $"\"{type}\"");
        return (await shell.DoAsync($"schema register {type} schema.avsc -o json")).Item.GetProperty("id").GetInt32();
    }

    private Task<LiveCluster> StartAsync() => LiveCluster.StartAsync(1, isSteady: true, _store);
}
