using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Forwarding;

/// <summary>
/// Corrects the response to a request that was resent, possibly to a new controller, after the first response was lost.
/// The retry may fail because the first attempt succeeded: a client that just created a topic would get
/// TOPIC_ALREADY_EXISTS.
/// </summary>
internal static class RetriedRequestErrors
{
    /// <summary>
    /// Replaces errors that a successful first attempt could have caused with REQUEST_TIMED_OUT, because the outcome is
    /// unknown.
    /// </summary>
    /// <returns>True if any error was replaced.</returns>
    internal static bool ReplaceAmbiguousErrors(IWireMessage response)
    {
        var text = KafkaErrorMessages.Of(ErrorCode.RequestTimedOut);
        var isAmbiguous = false;
        switch (response)
        {
            case CreateTopicsResponse creation:
                foreach (var row in creation.Topics)
                {
                    if (MayBeCausedByRetry(row.ErrorCode))
                        (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                }

                break;
            case DeleteTopicsResponse deletion:
                foreach (var row in deletion.Responses)
                {
                    if (MayBeCausedByRetry(row.ErrorCode))
                        (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                }

                break;
            case CreatePartitionsResponse growth:
                foreach (var row in growth.Results)
                {
                    if (MayBeCausedByRetry(row.ErrorCode))
                        (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                }

                break;
            case AlterUserScramCredentialsResponse users:
                foreach (var row in users.Results)
                {
                    if (MayBeCausedByRetry(row.ErrorCode))
                        (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                }

                break;
            case AlterPartitionReassignmentsResponse reassignments:
                foreach (var row in reassignments.Responses.SelectMany(static topic => topic.Partitions))
                {
                    if (MayBeCausedByRetry(row.ErrorCode))
                        (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                }

                break;
            case UnregisterBrokerResponse row when MayBeCausedByRetry(row.ErrorCode):
                (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                break;
            case AddRaftVoterResponse row when MayBeCausedByRetry(row.ErrorCode):
                (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                break;
            case RemoveRaftVoterResponse row when MayBeCausedByRetry(row.ErrorCode):
                (row.ErrorCode, row.ErrorMessage, isAmbiguous) = (ErrorCode.RequestTimedOut, text, true);
                break;
        }

        return isAmbiguous;
    }

    /// <summary>
    /// Turns a failed voter change into a success if this broker's view of the voters already matches the request. The
    /// response is easily lost when a controller removes itself as a voter.
    /// </summary>
    /// <returns>True if the response was changed.</returns>
    internal static bool TryResolveVoterChange(
        IWireMessage request,
        IWireMessage response,
        RaftConfiguration configuration
    )
    {
        switch (request, response)
        {
            case (AddRaftVoterRequest requested, AddRaftVoterResponse { ErrorCode: ErrorCode.DuplicateVoter } row)
                when configuration.Voters.Contains(
                    new Member(new NodeId(requested.VoterId), requested.VoterDirectoryId)
                ):
                (row.ErrorCode, row.ErrorMessage) = (ErrorCode.None, null);
                return true;
            case (RemoveRaftVoterRequest requested, RemoveRaftVoterResponse { ErrorCode: ErrorCode.VoterNotFound } row)
                when !MetadataVoters.IsVoter(configuration, new NodeId(requested.VoterId)):
                (row.ErrorCode, row.ErrorMessage) = (ErrorCode.None, null);
                return true;
            default:
                return false;
        }
    }

    private static bool MayBeCausedByRetry(ErrorCode error) =>
        error
            is ErrorCode.TopicAlreadyExists
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.InvalidPartitions
                or ErrorCode.NoReassignmentInProgress
                or ErrorCode.BrokerIdNotRegistered
                or ErrorCode.ResourceNotFound
                or ErrorCode.DuplicateVoter
                or ErrorCode.VoterNotFound;
}
