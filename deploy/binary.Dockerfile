# An image that contains only the binary from 'make build'. The build context is bin/.
FROM scratch
COPY hearsay /hearsay
# Fail the build if the binary is not statically linked, because this image has no libraries.
RUN ["/hearsay", "version"]
VOLUME /data
EXPOSE 8701/tcp 8702/tcp 8702/udp 8703/tcp 8704/tcp
ENTRYPOINT ["/hearsay"]
CMD ["node", "--help"]
