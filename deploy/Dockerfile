# Builds hearsay from source, for machines that have only Docker:
#
#   docker build --file deploy/Dockerfile --tag hearsay .
ARG GO_IMAGE=golang:1.26
FROM ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
ENV CGO_ENABLED=0
RUN ["go", "build", "-trimpath", "-o", "/hearsay", "./cmd/hearsay"]

FROM scratch
COPY --from=build /hearsay /hearsay
# Fail the build if the binary is not statically linked, because this image has no libraries.
RUN ["/hearsay", "version"]
VOLUME /data
EXPOSE 8701/tcp 8702/tcp 8702/udp 8703/tcp 8704/tcp
ENTRYPOINT ["/hearsay"]
CMD ["node", "--help"]
