namespace RaftLog.Tidy.Tests;

/// <summary>
/// A part of a replica receives the objects that it uses, never the class that assembles it or all of a broker's
/// services (docs/internals/architecture.md).
/// </summary>
public class ReplicaPartsTests
{
    private const string Project = "src/RaftLog.Replication/";

    /// <summary>Each row has a type, and the paths that assemble it or that own or address whole replicas.</summary>
    [Theory]
    [InlineData(
        "RaftReplica",
        "Hosting/ Partitions/Partition.cs StateMachineReplica.cs Replicas/AwakeReplicas.cs Replicas/IReplicaReopener.cs ReplicationHost.cs"
    )]
    [InlineData(
        "Partition",
        "Hosting/ ReplicationHost.cs Partitions/IPartitionWatcher.cs Partitions/PartitionWatchers.cs"
    )]
    [InlineData(
        "ReplicationServices",
        "ReplicationEnvironment.cs ReplicationHost.cs Hosting/ReplicaOpener.cs Partitions/PartitionServices.cs StateMachineReplica.cs Replicas/RaftReplica.cs"
    )]
    [InlineData("PartitionServices", "ReplicationHost.cs Hosting/ReplicaOpener.cs Partitions/Partition.cs")]
    [InlineData("ReplicationEnvironment", "ReplicationHost.cs")]
    public void Only_assembling_code_names_a_whole_replica_or_all_services(string type, string allowed)
    {
        var users = SourceFile
            .ProductUses.Where(use => use.Type == type && use.From != use.To && use.From.Project == "Replication")
            .Select(static use => use.From.Path[Project.Length..])
            .ToList();

        Assert.NotEmpty(users);
        Assert.All(users, user =>
            Assert.Contains(allowed.Split(' '), path => user.StartsWith(path, StringComparison.Ordinal))
        );
    }
}
