using System.Buffers;
using RaftLog.Protocol.Messages;

namespace RaftLog.Protocol.Tests;

/// <summary>The error codes that older clients get, checked by decoding the encoded responses.</summary>
public class ErrorVersionsTests
{
    [Theory]
    [InlineData(ApiKey.Produce, ErrorCode.KafkaStorageError, 3, ErrorCode.NotLeaderOrFollower)]
    [InlineData(ApiKey.Produce, ErrorCode.KafkaStorageError, 4, ErrorCode.KafkaStorageError)]
    [InlineData(ApiKey.Fetch, ErrorCode.KafkaStorageError, 5, ErrorCode.NotLeaderOrFollower)]
    [InlineData(ApiKey.Fetch, ErrorCode.KafkaStorageError, 6, ErrorCode.KafkaStorageError)]
    [InlineData(ApiKey.ListOffsets, ErrorCode.OffsetNotAvailable, 4, ErrorCode.LeaderNotAvailable)]
    [InlineData(ApiKey.ListOffsets, ErrorCode.OffsetNotAvailable, 5, ErrorCode.OffsetNotAvailable)]
    [InlineData(ApiKey.Metadata, ErrorCode.ListenerNotFound, 5, ErrorCode.LeaderNotAvailable)]
    [InlineData(ApiKey.Metadata, ErrorCode.ListenerNotFound, 6, ErrorCode.ListenerNotFound)]
    [InlineData(ApiKey.DeleteTopics, ErrorCode.TopicDeletionDisabled, 2, ErrorCode.InvalidRequest)]
    [InlineData(ApiKey.InitProducerId, ErrorCode.ProducerFenced, 3, ErrorCode.InvalidProducerEpoch)]
    [InlineData(ApiKey.ElectLeaders, ErrorCode.ElectionNotNeeded, 0, ErrorCode.None)]
    [InlineData(ApiKey.OffsetCommit, ErrorCode.GroupIdNotFound, 8, ErrorCode.IllegalGeneration)]
    [InlineData(ApiKey.OffsetCommit, ErrorCode.GroupIdNotFound, 9, ErrorCode.GroupIdNotFound)]
    [InlineData(ApiKey.DescribeGroups, ErrorCode.GroupIdNotFound, 5, ErrorCode.None)]
    [InlineData(ApiKey.Fetch, ErrorCode.OffsetOutOfRange, 4, ErrorCode.OffsetOutOfRange)]
    public void An_older_client_receives_an_error_it_knows(ApiKey api, ErrorCode error, short version, ErrorCode told)
    {
        var output = new ArrayBufferWriter<byte>();
        FrameEncoder.WriteResponse(output, api, version, correlationId: 1, Failed(api, error));

        var status = ResponseDecoder.TryDecode(
            output.WrittenMemory[sizeof(int)..],
            api,
            version,
            out _,
            out var response
        );

        Assert.Equal(DecodeStatus.Done, status);
        Assert.Equal(told, ErrorIn(response));
    }

    private static IWireMessage Failed(ApiKey api, ErrorCode error) =>
        api switch
        {
            ApiKey.Produce => new ProduceResponse
            {
                Responses = [new() { PartitionResponses = [new() { ErrorCode = error }] }],
            },
            ApiKey.Fetch => new FetchResponse { Responses = [new() { Partitions = [new() { ErrorCode = error }] }] },
            ApiKey.ListOffsets => new ListOffsetsResponse
            {
                Topics = [new() { Partitions = [new() { ErrorCode = error }] }],
            },
            ApiKey.Metadata => new MetadataResponse
            {
                Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = error }] }],
            },
            ApiKey.DeleteTopics => new DeleteTopicsResponse { Responses = [new() { Name = "t", ErrorCode = error }] },
            ApiKey.InitProducerId => new InitProducerIdResponse { ErrorCode = error },
            ApiKey.ElectLeaders => new ElectLeadersResponse
            {
                ReplicaElectionResults = [new() { PartitionResult = [new() { ErrorCode = error }] }],
            },
            ApiKey.OffsetCommit => new OffsetCommitResponse
            {
                Topics = [new() { Partitions = [new() { ErrorCode = error }] }],
            },
            ApiKey.DescribeGroups => new DescribeGroupsResponse { Groups = [new() { ErrorCode = error }] },
            _ => throw new ArgumentOutOfRangeException(nameof(api)),
        };

    private static ErrorCode ErrorIn(IWireMessage? response) =>
        response switch
        {
            ProduceResponse produce => produce.Responses[0].PartitionResponses[0].ErrorCode,
            FetchResponse fetch => fetch.Responses[0].Partitions[0].ErrorCode,
            ListOffsetsResponse offsets => offsets.Topics[0].Partitions[0].ErrorCode,
            MetadataResponse metadata => metadata.Topics[0].Partitions[0].ErrorCode,
            DeleteTopicsResponse deletion => deletion.Responses[0].ErrorCode,
            InitProducerIdResponse producer => producer.ErrorCode,
            ElectLeadersResponse election => election.ReplicaElectionResults[0].PartitionResult[0].ErrorCode,
            OffsetCommitResponse commit => commit.Topics[0].Partitions[0].ErrorCode,
            DescribeGroupsResponse groups => groups.Groups[0].ErrorCode,
            _ => throw new ArgumentOutOfRangeException(nameof(response)),
        };
}
