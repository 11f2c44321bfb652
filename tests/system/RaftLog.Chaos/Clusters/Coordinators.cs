using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Clusters;

/// <summary>Finds the zero-based index of a coordinator broker, waiting until one is available.</summary>
internal static class Coordinators
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    internal static Task<int> OfGroupAsync(ChaosCluster cluster, string group) => FindAsync(cluster, keyType: 0, group);

    internal static Task<int> OfTransactionsAsync(ChaosCluster cluster, string transactionalId) =>
        FindAsync(cluster, keyType: 1, transactionalId);

    private static async Task<int> FindAsync(ChaosCluster cluster, sbyte keyType, string key)
    {
        var request = new FindCoordinatorRequest { KeyType = keyType, CoordinatorKeys = [key] };
        var found = new FindCoordinatorResponse.Coordinator();
        return await Polling.UntilAsync(AskAsync, WaitMax)
            ? found.NodeId - 1
            : throw new TimeoutException($"Nobody coordinates {key}: {found.ErrorCode}.");

        async Task<bool> AskAsync()
        {
            var response = await KafkaCall.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                cluster.BootstrapOf(cluster.Running[0]),
                request,
                4
            );
            found = response.Coordinators[0];
            return found.ErrorCode == ErrorCode.None;
        }
    }
}
